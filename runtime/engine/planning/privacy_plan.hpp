#pragma once

#include "runtime/engine/planning/accountant.hpp"
#include "runtime/engine/planning/plan.hpp"

// Plans differential privacy: turns [privacy] into each node's noise and
// budget, and refuses whatever would void the guarantee.

namespace caps {

/// Returns which metrics, warnings and error texts the nodes may report. Under
/// [privacy], others could reveal samples, because they have no noise.
release_policy release_policy_of(const scenario& scenario);

/// Checks the keys, and sets those that privacy implies: uniform weights, the
/// recording level and the name of the ledger.
/// @throws input_error if a key is incompatible with [privacy]
void resolve_privacy(scenario& scenario, const source_map& locations);

/// Makes the settings that a task gave to Opacus those of the scenario, unless
/// that has its own.
void adopt_task_privacy(run_plan& plan, const task_privacy& requested);

/// Sets `plan.training.privacy` and `disclosures`, once the nodes are planned.
/// @throws input_error if the model or the data is incompatible with [privacy],
///   or if a budget is set and dp-accounting is missing
void plan_privacy(run_plan& plan, const source_map& locations);

inline accountant accountant_of(const scenario& scenario) {
  return {scenario.privacy.accountant, scenario.privacy.delta};
}

} // namespace caps
