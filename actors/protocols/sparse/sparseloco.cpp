// SparseLoCo (Sarfi et al., "Communication efficient LLM pre-training with
// SparseLoCo", 2025). After H local steps from the shared parameters a to w, a
// node sends the largest elements of each chunk of its error buffer e,
// quantized (see `chunked_top_k`):
//
//     e <- beta e + (a - w),  q = quantize(top_k(e)),  e <- e - q
//     w, a <- a - outer_lr mean q
//
// H and beta are the options `local_steps` and `error_decay`. The buffer
// replaces DiLoCo's outer momentum. As in the authors' code, the mean of an
// element is over the nodes that sent it; the paper divides by n. All replicas
// are identical after a round. A late joiner starts with e = 0.
//
// Cost per node and H steps: an all-gather of n - 1 messages. Each has 12 bits
// of index and `bits` bits of value per element sent from a 64 x 64 chunk, and
// 2^bits levels per tensor. The indices are not entropy-coded.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/ring/ring_group.hpp"
#include "actors/protocols/presets/local_rounds.hpp"
#include "actors/protocols/presets/sparse_updates.hpp"

namespace caps {

namespace {

class sparseloco_peer final : public role {
public:
  sparseloco_peer(node_context& node, const ring_options& ring,
                  const sparse_update_options& options, int64_t local_steps,
                  double outer_lr)
    : role(node, "sparseloco"), local_steps_(local_steps), outer_lr_(outer_lr),
      ring_(*this, ring), updates_(node, options, ring.aggregation) {
    declare<&sparseloco_peer::synchronize, &sparseloco_peer::outer_step>();
    state("anchor", anchor_);
    state("updates", updates_, never_copied);
  }

  void start() override {
    if (!anchor_.defined())
      anchor_ = weights();
    train(local_steps_, &sparseloco_peer::synchronize);
  }

  /// Evaluations and checkpoints use the shared model, not the local one.
  at::Tensor reported_weights() override { return anchor_; }

private:
  void synchronize() {
    // Add the round's pseudo-gradient to the error buffer, and send the largest
    // elements. The others accumulate there for later rounds.
    ring_.all_gather(updates_.compress(anchor_.sub(weights())),
                     &sparseloco_peer::outer_step);
  }

  void outer_step(const gathered<sparse_message>& all) {
    // Step from the shared start of the round, not from the local parameters,
    // so that all replicas are identical again.
    anchor_ = anchor_.sub(updates_.mean(all.received), outer_lr_);
    set_weights(anchor_);
    train(local_steps_, &sparseloco_peer::synchronize);
  }

  int64_t local_steps_;
  double outer_lr_;
  ring_group ring_;
  sparse_updates updates_;
  /// The parameters at the start of the round.
  at::Tensor anchor_;
};

class sparseloco_factory final : public sparse_ring_factory {
public:
  sparseloco_factory()
    : sparse_ring_factory(
        {.compression = {.top_k = 128, .same_density = true, .bits = 2},
         .error_decay = 0.95}) {}

  void describe(option_visitor& visitor) override {
    describe_local_steps(visitor, local_steps_);
    visitor.real("outer_lr", outer_lr_,
                 {.min = 0, .max = 1e30, .min_open = true},
                 "learning rate of the outer step, which multiplies the mean "
                 "of the nodes' sparse parameter changes after each round");
    visitor.integer("bits", updates_.compression.bits, {.min = 0, .max = 8},
                    "number of bits to which each sent value is quantized; 0 "
                    "disables quantization");
    sparse_ring_factory::describe(visitor);
  }

  bool has_outer_model() const override { return true; }

  int64_t local_steps() const override { return local_steps_; }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<sparseloco_peer>(node, ring_, updates_,
                                             local_steps_, outer_lr_);
  }

  memory_cost memory(const node_setting& node) const override {
    // `anchor_` is one more model-sized vector.
    auto common = sparse_ring_factory::memory(node);
    return {common.resident + 1, common.stored + 1, common.compression};
  }

  bool elastic_membership() const override { return true; }

  /// Names the entry of `network.compression_rates` that sets the simulated
  /// time of its compression.
  timing_traits timing() const override { return {.compressor = "sparseloco"}; }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return objective_traits{.non_iid_bias
                            = "each coordinate is averaged only over the nodes "
                              "that sent it; for the exact mean, use diloco"};
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  int64_t local_steps_ = 15;
  double outer_lr_ = 1;
};

} // namespace

std::unique_ptr<protocol_factory> sparseloco() {
  return std::make_unique<sparseloco_factory>();
}

} // namespace caps
