#pragma once

#include "messages/base/errors.hpp"
#include "runtime/run/run_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <string>

// Lets a cluster run survive the loss of its head (--rendezvous). Several
// candidates elect a leader through etcd, and the leader acts as the head. A
// term is the time in office of one leader.

namespace caps {

/// The options of a run whose head is elected.
struct candidate_options : run_options {
  /// An `etcd_url`; empty for a run without an election.
  std::string rendezvous;
};

/// Runs a scenario on hosts as one of several head candidates, which share
/// `options.out`.
///
///     campaign --elected--> nothing committed: start the run
///                           a term committed:  copy its directory and resume
///                           outcome committed: return it
///
/// A leader writes only to its own directory, `out/term-N`, so a deposed leader
/// cannot damage the run. It commits that directory once training is under way,
/// and again with the outcome. If its lease ends before that, the process exits
/// with `exit_code::lost`. Ignores `options.extra_observer`.
/// @returns the outcome of the run, or the failure or interruption that made
///   this candidate leave the run to the others
/// @throws input_error if the scenario or the options are invalid
exit_code run_as_candidate(const candidate_options& options,
                           const components& registry);

} // namespace caps
