// CHOCO-SGD (Koloskova et al. 2019): decentralized SGD with compressed
// communication. Neighbors hold a public copy of each other's parameters and
// send only compressed deltas. The compression error carries over to later
// deltas.
//
// Cost of each message to a neighbor: one compressed parameter vector.

#include "models/rules/choco.hpp"
#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/presets/built_in_factories.hpp"
#include "models/compression/error_feedback.hpp"

#include <ATen/ops/zeros_like.h>

#include <algorithm>

namespace caps {

namespace {

struct choco_options {
  /// The consensus step size gamma; 0 derives it from the compressor.
  double step_size = 0;
  std::string compressor = "top_k";
  /// Factory and options of the selected compressor.
  std::shared_ptr<compressor_factory> factory
    = built_in_compressors().at("top_k").factory();
};

struct choco_message {
  /// The parameters, [P]. The codec sends their compressed difference to the
  /// public copy.
  at::Tensor weights;
};
CAPS_MESSAGE(choco_message, weights)

/// Each step trains locally, updates the public copies, and mixes them. A
/// node's public copy is the approximation of its parameters that its neighbors
/// have built from its compressed messages. The public copies are the replicas
/// of the group's `replica_codec`.
class choco_peer final : public role {
public:
  choco_peer(node_context& context, const choco_options& options)
    : role(context, "choco_sgd"), step_size_(options.step_size),
      compressor_(with_error_feedback(options.factory)),
      neighbors_(
        *this, {.compression = {.compressor = compressor_.get(),
                                .delivers = replica_options::delivery::none}}) {
    // The iteration diverges if nodes move toward the public copies faster than
    // the copies follow them.
    if (step_size_ == 0)
      step_size_ = std::min(
        0.5, options.factory->make()->retained_fraction(weights().numel()));
    declare<&choco_peer::exchange, &choco_peer::consensus_step>();
  }

  void start() override {
    // Both ends of an edge must start from the same public copy. That is zero,
    // unless all nodes are known to have the same initial parameters.
    choco_message initial{node().shared_init() ? weights()
                                               : at::zeros_like(weights())};
    neighbors_.codec()->start_from(to_fields(initial));
    train(1, &choco_peer::exchange);
  }

private:
  void exchange() {
    // The codec sends only the compressed difference to the public copy. The
    // part that compression drops stays in that difference for later steps.
    neighbors_.exchange(choco_message{weights()}, &choco_peer::consensus_step);
  }

  void consensus_step() {
    // Move by gamma W_ij (copy_j - copy_i) for each neighbor j, where gamma is
    // `step_size_` and W_ij the mixing weight. Using the node's own public
    // copy, not its parameters, makes both ends of an edge move by opposite
    // amounts, which preserves the mean of all models.
    const auto& copies = *neighbors_.codec();
    auto field = field_name(&choco_message::weights);
    for (size_t i = 0; i < node().in_neighbors().size(); ++i) {
      const auto& from = node().in_neighbors()[i];
      auto own = copies.replica_at(from.id, field);
      auto theirs = copies.replica_of(i, field);
      if (neighbors_.is_active(i) && own.defined() && theirs.defined())
        node().parameters().weights().renew([&](const at::Tensor& next) {
          choco_average(weights(), own, {&theirs, 1}, {&from.weight, 1},
                        step_size_, next);
        });
    }
    train(1, &choco_peer::exchange);
  }

  double step_size_;
  std::unique_ptr<stream_compressor_factory> compressor_;
  neighbor_group neighbors_;
};

class choco_factory final : public protocol_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.real(
      "step_size", options_.step_size, {.min = 0, .max = 1},
      "consensus step size gamma: how far a node moves toward its neighbors in "
      "each step; stronger compression needs a smaller value; 0 chooses ratio "
      "for random_k, 5 times ratio for top_k, and at most 0.5");
    auto known = all_compressors();
    auto names = known.names();
    auto before = options_.compressor;
    visitor.choice("compressor", options_.compressor,
                   {names.begin(), names.end()},
                   "compressor for a node's message, which is the difference "
                   "between its parameters and its neighbors' copy of them");
    if (options_.compressor != before)
      options_.factory = known.at(options_.compressor).factory();
    options_.factory->describe(visitor);
    visitor.declare_part(compressor_choice{
      options_.compressor, with_error_feedback(options_.factory)});
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    return std::make_unique<choco_peer>(node, options_);
  }

  used_settings uses(const exchange_plan&) const override {
    return {.buffers = true};
  }

  /// A dropped delta leaves a public copy permanently out of sync.
  bool tolerates_drops() const override { return false; }

  round_cost cost(const node_setting& node) const override {
    return exchange_cost(node, 1);
  }

  memory_cost memory(const node_setting& node) const override {
    // In vectors of the model's size: the parameters, the gradient, and the
    // public copies of the node and of its neighbors.
    auto kept = 3 + static_cast<double>(node.in_neighbors.size());
    return {kept, kept + 1,
            options_.factory->make()->retained_fraction(1 << 20)};
  }

  void check(const node_setting& node) const override {
    options_.factory->make(); // refuses incomplete options
    require_undirected(node, "choco_sgd");
    require_every_step(node, "choco_sgd");
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return mixing_objective();
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  choco_options options_;
};

} // namespace

std::unique_ptr<protocol_factory> choco_sgd() {
  return std::make_unique<choco_factory>();
}

} // namespace caps
