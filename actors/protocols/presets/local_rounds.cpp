// The protocol behind local-update methods: nodes take H local steps, average
// their changes, and pass the mean to an outer optimizer.

#include "actors/protocols/presets/local_rounds.hpp"

#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/presets/round_peer.hpp"
#include "actors/protocols/presets/synchronous_roles.hpp"
#include "models/compression/stream_size.hpp"
#include "models/optim/optimizer_size.hpp"
#include "models/optim/sgd.hpp"

#include <string>
#include <utility>

namespace caps {

namespace {

/// The factory behind local_sgd, diloco and slowmo. Most functions distinguish
/// the three ways to average: parameter servers, a ring, or neighbors.
class local_rounds_factory final : public protocol_factory {
public:
  local_rounds_factory(std::string_view name,
                       std::unique_ptr<outer_options> outer)
    : name_(name), outer_(std::move(outer)) {
    rounds_.follows_inner_rate = outer_ && outer_->follows_inner_rate();
  }

  void describe(option_visitor& visitor) override {
    describe_local_steps(visitor, rounds_.local_steps);
    visitor.boolean("final_sync", rounds_.final_sync,
                    "if the run ends in the middle of a round, let the peers "
                    "synchronize once more after the last step");
    allreduce_.describe(visitor, /*offers_neighbors=*/true);
    // SlowMo scales its outer step by the local learning rate. Servers do not
    // know that rate, so their keys are left out.
    if (rounds_.follows_inner_rate) {
      shared_.aggregation.describe(visitor);
      shared_.compression.describe(visitor);
    } else {
      shared_.describe(visitor);
    }
    describe_consensus_step_size(visitor, consensus_step_size_);
    if (!gossips_compressed())
      visitor.mark_ineffective("consensus_step_size",
                               "no neighbors exchange compressed messages");
    if (outer_)
      outer_->describe(visitor);
    if (!has_servers())
      return;
    visitor.mark_ineffective("final_sync",
                             "servers always receive the last round");
    visitor.mark_conflicting("collective", "servers do the averaging");
  }

  int64_t local_steps() const override { return rounds_.local_steps; }

  bool forms_ring() const override {
    return allreduce_.collective != "neighbors";
  }

  ring_requirements ring() const override { return on_ring().requirements(); }

  std::map<std::string, int64_t> fixed_options() const override {
    return forms_ring() ? on_ring().fixed_options(local_steps())
                        : protocol_factory::fixed_options();
  }

  std::vector<field_size> field_sizes() const override {
    return forms_ring() ? on_ring().field_sizes() : std::vector<field_size>{};
  }

  server_requirements servers() const override { return shared_.demand(); }

  /// A compressor sends deltas, which each neighbor must apply exactly once.
  /// With servers, the runtime assumes false whatever this returns.
  bool tolerates_drops() const override {
    return !forms_ring() && !gossips_compressed();
  }

  bool needs_whole_tensors() const override {
    return shared_.needs_whole_tensors()
           || make_outer(std::make_shared<parameter_layout>(), at::kFloat)
                ->needs_whole_tensors();
  }

  std::optional<double> outer_optimizer_vectors() const override {
    if (!outer_)
      return std::nullopt;
    return optimizer_vectors_of(*outer_);
  }

  used_settings uses(const exchange_plan& communication) const override {
    if (has_servers())
      return used_with_servers();
    if (forms_ring())
      return used_on_ring();
    return {.mixing = !communication.schedule->averages_in_groups()
                      && !shared_.aggregation.is_order_statistic(),
            .buffers = true};
  }

  std::unique_ptr<protocol> make(node_context& node) const override {
    const auto& own = node.parameters();
    auto outer
      = outer_ ? node.make_outer_optimizer(*outer_)
               : make_outer(own.layout_ptr(), own.weights().read().options());
    if (has_servers())
      return make_synchronous_role(node, name_, shared_, local_steps(),
                                   std::move(outer));
    if (!outer_)
      outer.reset();
    if (forms_ring())
      return std::make_unique<round_peer>(node, name_, rounds_, on_ring(),
                                          std::move(outer));
    return std::make_unique<round_peer>(node, name_, rounds_, with_neighbors(),
                                        std::move(outer));
  }

  round_cost cost(const node_setting& node) const override {
    if (forms_ring())
      return on_ring().cost(node, local_steps());
    if (!has_servers())
      return exchange_cost(node, 1);
    auto result = parameter_server_cost(shared_, node);
    result.steps = local_steps();
    return result;
  }

  memory_cost memory(const node_setting& node) const override {
    // In model-sized vectors. A `memory_cost` is {`resident`: the peak,
    // `stored`: the size in a snapshot, `compression`: relative message size}.
    auto outer = outer_optimizer_vectors().value_or(0);
    if (has_servers())
      return parameter_server_memory(shared_, node, outer);
    // The parameters from the start of the round, and the pseudo-gradient.
    if (forms_ring() && on_ring().needs_updates())
      outer += 2;
    else if (outer_)
      outer += 1;
    auto senders = static_cast<double>(node.in_neighbors.size());
    // Without an outer step, the previous version of the parameters.
    memory_cost result{outer == 0 ? 1.0 : 0.0,
                       1 + senders / static_cast<double>(local_steps())};
    if (forms_ring()) {
      result = on_ring().memory(node);
    } else if (gossips_compressed()) {
      // Its own replica and those of its neighbors, and the corrected values.
      auto stream = size_of_stream(shared_.compression);
      result = {3 + senders + stream.message, 3 + senders, stream.message};
    }
    // The 2 stands for the parameters and the gradient.
    result.resident += 2 + outer;
    result.stored += 2 + outer;
    return result;
  }

  void check(const node_setting& node) const override {
    // All nodes share these options, so check them once.
    if (outer_ && node.id == 0)
      outer_->check();
    if (has_servers())
      return caps::check(shared_, node, name_);
    if (forms_ring())
      return on_ring().check(node);
    check_aggregation(shared_.aggregation, node);
    check_compression(with_neighbors().compression, node, name_);
  }

  bool elastic_membership() const override { return true; }

  timing_traits timing() const override { return allreduce_.timing(); }

  std::optional<objective_traits>
  objective(const node_setting&) const override {
    if (has_servers())
      return objective_traits{.weighting = shared_.weighting};
    return forms_ring() ? objective_traits{} : mixing_objective();
  }

  bool data_independent() const override { return true; }
  bool uniform_rounds() const override { return true; }

private:
  bool has_servers() const { return shared_.servers > 0; }

  bool gossips_compressed() const {
    return !has_servers() && !forms_ring() && !shared_.compression.none();
  }

  ring_options on_ring() const {
    return {.compression = shared_.compression,
            .aggregation = shared_.aggregation,
            .allreduce = allreduce_};
  }

  neighbor_options with_neighbors() const {
    neighbor_options result{.local_steps = local_steps(),
                            .starts_in_any_step = true,
                            .aggregation = shared_.aggregation};
    if (gossips_compressed())
      result.compression = {.compressor = &shared_.compression.factory(),
                            .step_size = consensus_step_size_};
    return result;
  }

  /// SGD with learning rate 1 yields the mean of the nodes' parameters.
  std::unique_ptr<optimizer>
  make_outer(std::shared_ptr<const parameter_layout> layout,
             at::TensorOptions tensor_options) const {
    if (outer_)
      return outer_->make(std::move(layout), tensor_options);
    return std::make_unique<sgd>(sgd_options{.learning_rate = 1}, *layout);
  }

  std::string_view name_;
  std::unique_ptr<outer_options> outer_;
  round_options rounds_;
  allreduce_options allreduce_{.collective = "neighbors"};
  double consensus_step_size_ = 0;
  /// With 0 servers, the peers still take their compression and aggregation
  /// from these options.
  parameter_server_options shared_{
    .servers = 0, .servers_min = 0, .workers_update = true};
};

} // namespace

void describe_local_steps(option_visitor& visitor, int64_t& steps) {
  visitor.integer("local_steps", steps, {.min = 1, .max = 1'000'000},
                  "number H of optimizer steps that each node takes on its own "
                  "between two synchronizations; a larger value sends less, "
                  "but lets the models drift further apart");
}

std::unique_ptr<protocol_factory>
local_rounds(std::string_view name, std::unique_ptr<outer_options> outer) {
  return std::make_unique<local_rounds_factory>(name, std::move(outer));
}

} // namespace caps
