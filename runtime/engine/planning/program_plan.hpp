#pragma once

#include "runtime/scenario/reader.hpp"

// Planning for `caps_runtime launch`, whose nodes run a user's unmodified
// torch.distributed script or Flower app.

namespace caps {

/// Takes the place of loading a task. Checks the scenario and the program's
/// files, and tells the protocol which nodes share a simulated host.
/// @throws input_error if the program is missing, or the scenario sets a key
///   that cannot affect a program
void plan_program(scenario& scenario, const source_map& locations);

/// Refuses a launched program, for a command that rewrites the scenario before
/// planning it. With a plan, use `run_facts::require_model` instead.
/// @param reason why the command cannot run a program, and what to do instead
/// @throws input_error if the scenario's protocol runs a launched program
void reject_launched_program(const loaded_scenario& loaded,
                             std::string_view reason);

} // namespace caps
