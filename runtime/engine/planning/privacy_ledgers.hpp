#pragma once

#include "actors/node/privacy_config.hpp"
#include "runtime/engine/planning/plan.hpp"

#include <span>

// A privacy ledger is a file that counts the noised steps of each node across
// real-clock runs, so that resuming or repeating a run cannot reset its
// epsilon. These functions choose the ledger and check it before training.

namespace caps {

/// Returns the ledger and the limit that the scenario gives a run with
/// [privacy].
/// @throws input_error if there is no directory for the ledger
privacy_scope run_privacy_scope(const scenario& scenario,
                                const shards& node_shards);

/// Opens a ledger account for each of `nodes`, those on this machine. It is
/// called when a run or node process starts, and not by planning. A node
/// without an account takes no step. Does nothing unless the run is private and
/// on the real clock.
/// @param continues whether the nodes have run before. If the ledger does not
///   know one of them, its epsilon is then unknown.
/// @throws error if a ledger is corrupt or not writable
/// @throws input_error if it has steps that cannot be composed with the run's,
///   or if they leave no budget
void open_privacy_ledgers(const run_plan& plan, std::span<const node_id> nodes,
                          bool continues);

/// Whether the run counts its steps in a ledger, and so protects real data.
bool has_privacy_ledger(const run_plan& plan);

/// How `resume` would continue a run.
struct private_resume {
  bool has_snapshot = false;
  /// Whether the run gets more steps than it had.
  bool extends = false;
  /// Whether the ledgers may be on other machines.
  bool has_remote_hosts = false;
};

/// A ledger refunds nothing when `resume` goes back to an earlier model.
/// @throws input_error if the run would spend its steps again from the start,
///   or has no budget left to regain its final model
void check_private_resume(const run_plan& plan, const private_resume& how,
                          const std::filesystem::path& recording);

} // namespace caps
