#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/recording/replay/rerun.hpp"
#include "runtime/recording/store/integrity.hpp"

#include <atomic>
#include <cstdint>
#include <vector>

namespace caps {

/// A message race: two consecutive events at a node that could have occurred in
/// the opposite order, because the second one's message was sent, or its
/// computation started, before the first. Messages from the same sender are
/// ordered and never race.
struct race {
  event_row first;
  event_row second;
  /// L2 distance between the node's parameters after the recorded order and
  /// after the swapped order.
  double weight_distance = 0;
  /// Whether swapping the events changes any state of the run.
  bool changes_state = false;
};

/// The range of a node's events to search for races.
struct race_window {
  node_id node = no_node;
  /// Inclusive upper bound on the sequence number.
  int64_t until = 0;
  /// Number of the node's events to search.
  int64_t events = 50;
};

/// Returns the races in a window, oldest first. Re-executes the recording from
/// the preceding run snapshot and tries each race in both orders.
/// @param plan the plan of the recorded run
/// @throws error if the replay diverges, or with `exit_code::interrupted` if it
///   is canceled
/// @pre `first_membership_change` finds none up to `window.until`, because
///   nodes cannot be saved during a view change
std::vector<race> find_races(recording_file& file, const run_plan& plan,
                             const race_window& window,
                             const run_settings& settings);

/// A node's successive batch losses after a race, for both event orders.
struct race_outcome {
  std::vector<double> recorded;
  std::vector<double> swapped;
};

/// Continues the run after a race on the virtual clock, once for each event
/// order, with evaluation disabled.
/// @param plan the plan of the recorded run, or of its calibrated simulation if
///   it used the real clock
/// @param gradients number of gradients that the node computes after the race
race_outcome simulate_race(recording_file& file, const run_plan& plan,
                           const race& race, int64_t gradients,
                           const run_settings& settings);

} // namespace caps
