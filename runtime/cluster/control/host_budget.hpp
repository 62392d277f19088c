#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/engine/plan.hpp"

// Enforces `join --max-epsilon`: a limit on all that a host ever releases. The
// steps of all runs and of all nodes on the host are composed, because a head
// could point each of them at the same samples.

namespace caps {

/// Limits the nodes of this process to what is left of the host's budget.
/// @returns a lock on the host's ledger, to be held until the run ends
/// @throws policy_refusal if the rest of the run does not fit the budget
[[nodiscard]] unique_fd apply_host_budget(run_plan& plan,
                                          const launch_spec& spec);

} // namespace caps
