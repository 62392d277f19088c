// CHOCO-SGD (Koloskova et al. 2019): decentralized SGD with compressed
// communication. Neighbors hold a public copy of each other's parameters and
// send only compressed deltas. The compression error carries over to later
// deltas.
//
// Cost of each message to a neighbor: one compressed parameter vector.

#include "actors/protocols/presets/built_in_factories.hpp"

#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/presets/role_protocol.hpp"
#include "models/compression/error_feedback.hpp"
#include "models/rules/choco.hpp"

#include <ATen/ops/zeros_like.h>

#include <algorithm>

namespace caps {

namespace {

struct choco_message {
  /// The parameters, [P]. The codec sends their compressed difference to the
  /// public copy.
  at::Tensor weights;
};
CAPS_MESSAGE(choco_message, weights)

struct choco_protocol : neighbor_protocol {
  choco_protocol() : neighbor_protocol("choco_sgd") {}

  void options(option_visitor& visitor) override {
    visitor.real(
      "step_size", step_size, {.min = 0, .max = 1},
      "consensus step size gamma: how far a node moves toward its neighbors in "
      "each step; stronger compression needs a smaller value; 0 chooses ratio "
      "for random_k, 5 times ratio for top_k, and at most 0.5");
    auto known = all_compressors();
    auto names = known.names();
    auto before = compressor_name;
    visitor.choice("compressor", compressor_name, {names.begin(), names.end()},
                   "compressor for a node's message, which is the difference "
                   "between its parameters and its neighbors' copy of them");
    if (compressor_name != before)
      compression = known.at(compressor_name).factory();
    compression->describe(visitor);
    visitor.declare_part(
      compressor_choice{compressor_name, with_error_feedback(compression)});
  }

  used_settings uses(const exchange_plan&) const override {
    return {.buffers = true};
  }

  /// A dropped delta leaves a public copy permanently out of sync.
  bool tolerates_drops() const override { return false; }

  memory_cost memory(const node_setting& node) const override {
    // In vectors of the model's size: the parameters, the gradient, and the
    // public copies of the node and of its neighbors.
    auto kept = 3 + static_cast<double>(node.in_neighbors.size());
    return {kept, kept + 1, compression->make()->retained_fraction(1 << 20)};
  }

  void validate(const node_setting& node) const override {
    compression->make(); // refuses incomplete options
    require_undirected(node, name());
    require_every_step(node, name());
  }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    return mixing_objective();
  }

  bool elastic_membership() const override { return true; }
  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

  /// The consensus step size gamma; 0 derives it from the compressor.
  double step_size = 0;
  std::string compressor_name = "top_k";
  /// Factory and options of the selected compressor.
  std::shared_ptr<compressor_factory> compression
    = built_in_compressors().at("top_k").factory();
};

/// Each step trains locally, updates the public copies, and mixes them. A
/// node's public copy is the approximation of its parameters that its neighbors
/// have built from its compressed messages. The public copies are the replicas
/// of the group's `replica_codec`.
class choco_peer final : public role {
public:
  choco_peer(node_context& context, const choco_protocol& method)
    : role(context, method.name()), step_size_(method.step_size),
      compressor_(with_error_feedback(method.compression)),
      neighbors_(
        *this, {.compression = {.compressor = compressor_.get(),
                                .delivers = replica_options::delivery::none}}) {
    // The iteration diverges if nodes move toward the public copies faster than
    // the copies follow them.
    if (step_size_ == 0)
      step_size_ = std::min(
        0.5, method.compression->make()->retained_fraction(weights().numel()));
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
          choco_average(weights(), own, theirs, from.weight, step_size_, next);
        });
    }
    train(1, &choco_peer::exchange);
  }

  double step_size_;
  std::unique_ptr<stream_compressor_factory> compressor_;
  neighbor_group neighbors_;
};

} // namespace

std::unique_ptr<protocol_factory> choco_sgd() {
  return make_protocol<choco_protocol, choco_peer>();
}

} // namespace caps
