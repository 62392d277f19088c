// The properties of a run that planning derives from its protocol and task.
// Reports and commands read these instead of asking the protocol. A "program"
// is a user's script that `launch` runs; it keeps its model to itself.

#include "runtime/engine/planning/run_facts.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/scenario/protocol_parts.hpp"
#include "runtime/scenario/target_reader.hpp"

#include <fmt/format.h>

namespace caps {

void run_facts::require_model(std::string_view purpose) const {
  if (!has_model)
    throw input_error(
      fmt::format("{} needs the model of the run, but only the launched "
                  "program {} has it; train a Python task instead",
                  purpose, outline.model));
}

run_facts derive_facts(const scenario& scenario,
                       const training_config& training) {
  const auto& protocol = *training.protocol;
  auto needs = protocol.servers();
  auto runs_program = protocol.program().has_value();
  auto role = needs.rounds ? "client" : needs.servers > 0 ? "worker" : "node";
  run_facts result;
  result.outline
    = {.model = scenario.model_name(),
       .dataset = scenario.data_name(),
       .topology = runs_program                   ? "full"
                   : protocol.ring().is_butterfly ? "butterfly"
                                                  : scenario.topology.name(),
       .roles = {.training_role = role,
                 .training_nodes = scenario.nodes,
                 .servers = needs.servers,
                 .sites = needs.rounds ? needs.rounds->sites : 0},
       .local_steps = protocol.local_steps(),
       .target_note = projection_note(scenario),
       .host_profile = scenario.network.costs.name()};
  for (const auto& part : training.describe_model().parts)
    for (const auto& name : part.tensors)
      result.outline.roles.owners[name] = part.owners;
  result.has_model = result.can_save_state = !runs_program;
  result.has_weights = !runs_program && !scenario.target.timing_only;
  result.measures_each_step = runs_program && scenario.compute.measure;
  result.timing_needs_gradients = !protocol.data_independent()
                                  || !parts_of(scenario).compression.fixed_size
                                  || training.describe_model().has_custom_step;
  result.parameters = training.layout().numel();
  if (const auto& times = training.times; times.has_duration()) {
    if (times.has_interval())
      result.length = times.intervals_begun(times.duration);
  } else if (!runs_program) {
    if (!times.has_interval())
      result.length = training.length();
    result.steps_total
      = (needs.rounds ? 1 : scenario.nodes) * training.steps_total();
  }
  result.rounds = needs.rounds;
  if (const auto& rounds = needs.rounds)
    result.outline.uploads = {rounds->asynchronous, rounds->max_staleness};
  result.shares_steps = needs.shared_steps;
  result.is_ring = protocol.forms_ring();
  result.uses_mixing
    = needs.servers == 0 && protocol.uses(training.communication).mixing;
  return result;
}

} // namespace caps
