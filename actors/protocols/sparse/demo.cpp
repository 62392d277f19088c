// DeMo (Peng, Quesnelle and Kingma, "DeMo: decoupled momentum optimization",
// 2024). Each node keeps a momentum m of its own, and sends only the largest
// DCT coefficients of each chunk of it (see `chunked_top_k`):
//
//     m <- beta m + lr g,  q = top_k(DCT(m)),  m <- m - IDCT(q)
//     w <- w - lr sign(IDCT(mean q))
//
// Beta is the option `error_decay`. The mean of a coefficient is over the
// nodes that sent it. The scenario's optimizer takes the last step, so `sgd`
// with `weight_decay` is the authors' update. All replicas stay identical. A
// late joiner starts with m = 0.
//
// Cost per node and step: an all-gather of n - 1 messages, each with `top_k`
// values and indices per chunk. An index has 12 bits in a 64 x 64 chunk; the
// authors' code sends it as int64.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/ring/ring_group.hpp"
#include "actors/protocols/presets/sparse_updates.hpp"

namespace caps {

namespace {

class demo_peer final : public role {
public:
  demo_peer(node_context& node, const ring_options& ring,
            const sparse_update_options& options)
    : role(node, "demo"), ring_(*this, ring),
      momentum_(node, options, ring.aggregation) {
    declare<&demo_peer::share, &demo_peer::update>();
    // The momentum differs between nodes, so a joining node starts from zero.
    state("momentum", momentum_, never_copied);
  }

  void start() override { gradient(&demo_peer::share); }

private:
  void share() {
    // Add the gradient to the momentum, and take out its largest coefficients.
    // Each node selects different ones, so they are gathered, not all-reduced.
    auto learning_rate = node().optimizer().learning_rate();
    ring_.all_gather(momentum_.compress(last_gradient(), learning_rate),
                     &demo_peer::update);
  }

  void update(const gathered<sparse_message>& all) {
    // Every node decodes the same messages, so all take the same sign step.
    optimizer_step(momentum_.mean(all.received).sign_());
    start();
  }

  ring_group ring_;
  sparse_updates momentum_;
};

class demo_factory final : public sparse_ring_factory {
public:
  demo_factory()
    : sparse_ring_factory(
        {.compression = {.top_k = 32, .dct = true}, .error_decay = 0.999}) {}

  bool needs_gradients() const override { return true; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<demo_peer>(node, ring_, updates_);
  }

  bool elastic_membership() const override { return true; }

  timing_traits timing() const override { return {.compressor = "demo"}; }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{
      .non_iid_bias = "each coordinate is averaged only over the nodes that "
                      "sent it; for the exact mean, use allreduce_sgd"};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }
};

} // namespace

std::unique_ptr<protocol_factory> demo() {
  return std::make_unique<demo_factory>();
}

} // namespace caps
