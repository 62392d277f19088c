// Predicts how many copies of the model the nodes of a run hold, and decides
// whether they wait in a spill file. A "vector" is one copy of the model's
// parameters.

#include "runtime/engine/planning/node_memory.hpp"

#include "models/optim/optimizer_size.hpp"
#include "models/tensor/memory.hpp"
#include "runtime/engine/planning/data_loading.hpp"
#include "runtime/engine/planning/run_length.hpp"

#include <algorithm>

namespace caps {

namespace {

/// Expected local steps of all clients in a federated run.
double steps_of_clients(const run_plan& plan, const federated_rounds& rounds) {
  double sum = 0;
  for (int64_t node = 0; node < plan.scenario.nodes; ++node)
    sum += static_cast<double>(rounds.local_steps_of(
      steps_in_pass(plan.scenario, plan, plan.training, node)));
  auto clients = plan.scenario.nodes;
  return sum / static_cast<double>(clients)
         * static_cast<double>(rounds.uploads_of(clients))
         * static_cast<double>(estimated_steps(plan));
}

/// Returns a copy of the layout with at most 16 elements per dimension, on
/// which an optimizer's state is cheap to measure. The copy includes the
/// personal parameters, because the optimizer's patterns may name them.
std::shared_ptr<const parameter_layout>
miniature_of(const parameter_layout& model) {
  constexpr int64_t extent_max = 16;
  auto result = std::make_shared<parameter_layout>();
  for (auto entry : model.whole_model().entries()) {
    for (auto& extent : entry.shape)
      extent = std::min(extent, extent_max);
    auto index = result->add(entry.name, entry.shape, entry.role);
    for (const auto& alias : entry.aliases)
      result->add_alias(alias, index);
  }
  return result;
}

/// The copies of the scenario's optimizer that a node holds on average.
double optimizer_share(const run_plan& plan, const node_config& node) {
  auto servers = plan.facts.outline.roles.servers;
  const auto& rounds = plan.facts.rounds;
  if (!node.duties.applies_optimizer)
    return 0;
  if (servers == 0)
    return 1;
  if (node.role == node_role::parameter_server)
    return 1 / static_cast<double>(servers);
  // A client drops its optimizer state in the event of its last step.
  if (rounds
      && steps_of_all(plan)
           <= static_cast<double>(rounds->uploads_of(plan.scenario.nodes))
                * static_cast<double>(estimated_steps(plan)))
    return 0;
  return static_cast<double>(resident_models(plan))
         / static_cast<double>(plan.nodes.size());
}

/// The part of the outer optimizer that a node holds.
double outer_share(const run_plan& plan, const node_config& node) {
  auto servers = static_cast<double>(plan.training.servers.size());
  if (servers == 0)
    return 1;
  return node.role == node_role::parameter_server ? 1 / servers : 0;
}

} // namespace

double vector_bytes(const run_plan& plan) {
  return static_cast<double>(plan.facts.parameters)
         * static_cast<double>(plan.training.options.dtype().itemsize());
}

double steps_of_all(const run_plan& plan) {
  if (const auto& rounds = plan.facts.rounds)
    return steps_of_clients(plan, *rounds);
  return static_cast<double>(estimated_steps(plan) * plan.scenario.nodes);
}

int64_t resident_models(const run_plan& plan) {
  const auto& rounds = plan.facts.rounds;
  return rounds ? rounds->concurrency_of(plan.scenario.nodes) + 1
                : std::ssize(plan.nodes);
}

std::vector<std::pair<const node_config*, double>>
node_kinds(const run_plan& plan, std::span<const node_id> nodes) {
  std::vector<std::pair<const node_config*, double>> result;
  auto kind = [](const node_config* config) {
    return std::pair{config->role, config->in_neighbors.size()};
  };
  for (const auto& node : plan.nodes) {
    if (!nodes.empty() && !std::ranges::contains(nodes, node.id))
      continue;
    auto found = std::ranges::find(
      result, kind(&node), [&](const auto& x) { return kind(x.first); });
    if (found == result.end())
      result.emplace_back(&node, 1);
    else
      ++found->second;
  }
  return result;
}

memory_cost memory_of_nodes(const run_plan& plan,
                            std::span<const node_id> nodes, bool on_device) {
  if (!plan.facts.has_model)
    return {};
  const auto& training = plan.training;
  const auto& [inner, outer] = plan.optimizers;
  auto optimizer = inner
                     ? inner->state_vectors
                     : optimizer_vectors_of(*training.optimizer,
                                            miniature_of(plan.model->layout()));
  // The protocol's estimate includes its own outer optimizer. If the task
  // replaces that optimizer, add the difference.
  auto outer_change
    = outer ? outer->state_vectors
                - training.protocol->outer_optimizer_vectors().value()
            : 0;
  memory_cost result{.compression = 0};
  for (const auto& [node, count] : node_kinds(plan, nodes)) {
    auto own
      = training.protocol->memory(setting_of(plan, *node, /*learning_rate=*/0));
    own.resident += outer_change * outer_share(plan, *node);
    own.stored += outer_change * outer_share(plan, *node);
    // The model of the last complete round; see `model_selector`.
    if (training.times.is_enabled() && training.servers.empty()
        && training.is_synchronous() && !training.protocol->has_outer_model()) {
      own.resident += 1;
      own.stored += 1;
    }
    // The model of the round before, and the evaluator's copies of such models.
    if (training.keeps_earlier_models() && node->duties.reports_model) {
      auto vectors
        = static_cast<double>(1 + unscored_reports_max)
          / std::max(1.0, static_cast<double>(training.servers.size()));
      own.resident += vectors;
      own.stored += vectors;
    }
    auto moments = optimizer * optimizer_share(plan, *node);
    // The result of an executor's local steps waits beside the node's own
    // model.
    if (training.describe_model().has_executors && node->duties.has_data
        && (training.has_idle_nodes || plan.facts.outline.local_steps > 1))
      own.resident += training.has_idle_nodes
                        ? optimizer_share(plan, *node)
                        : 2 * optimizer_share(plan, *node) + moments;
    if (node->device.value_or(at::kCPU).is_cpu() != on_device)
      result.resident += count * (own.resident + moments);
    // Federated runs are saved as a round begins, before any local step.
    result.stored
      += count * (own.stored + (training.has_idle_nodes ? 0 : moments));
    result.compression += count * own.compression / training.nodes;
  }
  return result;
}

bool spills_vectors(const run_plan& plan, const memory_cost& state) {
  const auto& rounds = plan.facts.rounds;
  if (!rounds || rounds->compares_uploads)
    return false;
  // The file costs time if the disk is slow. So keep the vectors in memory if
  // they are small, or few, as in a run of a few silos with a large model.
  constexpr double bytes_max = 500e6;
  constexpr double vectors_max = 24;
  auto bytes = state.resident * vector_bytes(plan);
  return (bytes > bytes_max && state.resident > vectors_max)
         || bytes > static_cast<double>(memory_limit_bytes()) / 2;
}

} // namespace caps
