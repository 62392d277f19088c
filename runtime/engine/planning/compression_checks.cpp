// Checks how a scenario's compressor combines with its protocol and optimizer.
// It warns of combinations that are known to lose accuracy, and decides whether
// the compressor may hold back small updates.

#include "runtime/engine/planning/compression_checks.hpp"

#include "runtime/scenario/protocol_parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace caps {

namespace {

/// Whether nodes send gradients or other updates. Gossiping peers instead keep
/// their own updates in full, so that compression only slows their consensus.
bool exchanges_updates(const protocol_factory& method) {
  return method.servers().servers > 0 || method.forms_ring();
}

/// Returns the property of the run that does not tolerate `strength`, if any.
std::string_view compression_hazard(const run_plan& plan,
                                    compression_strength strength) {
  if (strength == compression_strength::mild)
    return {};
  const auto& method = *plan.training.protocol;
  auto serving = method.servers();
  if (strength == compression_strength::extreme && exchanges_updates(method))
    return "the model learns only from these messages";
  if (serving.update_per_gradient)
    return "asynchronous updates are already stale";
  if (method.has_outer_model() && !serving.rounds)
    return "the outer momentum amplifies late updates";
  if (serving.rounds && serving.rounds->sites > 0)
    return "updates reach the server through sites";
  if (method.uses(plan.training.communication).duals)
    return "the dual variables accumulate the error";
  if (serving.compresses_pulls)
    return "compress_pulls leaves the workers with outdated weights";
  return {};
}

/// Whether an optimizer may move the model further than its input. Only SGD has
/// steps in proportion to it.
bool magnifies_input(const outer_optimizer_part& part) {
  auto rule
    = part.factory->make(std::make_shared<parameter_layout>(), at::kFloat)
        ->dynamics();
  return !rule || rule->learning_rate > 1;
}

} // namespace

bool may_defer_small_updates(const scenario& scenario,
                             const task_optimizers& of_task) {
  auto rounds = scenario.protocol.factory()->servers().rounds;
  auto clients = scenario.nodes;
  if (of_task.outer || (rounds && rounds->concurrency_of(clients) < clients))
    return false;
  auto parts = parts_of(scenario);
  return parts.compression.compresses
         && !scenario.protocol.factory()->magnifies_updates()
         && std::ranges::none_of(parts.optimizers, magnifies_input);
}

void warn_of_risky_compression(const run_plan& plan,
                               const source_map& locations, findings& found) {
  const auto& method = *plan.training.protocol;
  auto parts = parts_of(plan.scenario);
  const auto& traits = parts.compression;
  if (plan.scenario.target.timing_only)
    return;
  auto warn = [&](const std::string& text) {
    found.warn(fmt::format("{}: protocol.compressor: {} {}",
                           locations.location("protocol.compressor"),
                           parts.compressor, text));
  };
  if (auto hazard = compression_hazard(plan, traits.strength); !hazard.empty())
    warn(fmt::format(
      "may lose accuracy: it defers much of each message, and {}; compare with "
      "an uncompressed run, or set protocol.compressor = \"quantize8\"",
      hazard));
  auto sends_gradients = exchanges_updates(method) && method.needs_gradients()
                         && !method.servers().workers_update;
  auto is_sgd = plan.optimizers.inner ? plan.optimizers.inner->name == "SGD"
                                      : plan.scenario.optimizer.name() == "sgd";
  if (traits.assumes_sgd && sends_gradients && !is_sgd)
    warn("may lose accuracy: it tests whether w - lr * gradient changes, but "
         "the optimizer is not SGD; set protocol.round_factor = -1");
}

} // namespace caps
