// Checks that a run with injected faults behaves correctly, for `caps_runtime
// chaos`.

#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// The result of one chaos run.
struct chaos_result {
  /// The first invariant violation, in one line; empty if there is none.
  std::string violation;
  /// The error message if the run aborted because nodes were lost; otherwise
  /// empty.
  std::string aborted;
  /// The number of membership views (successive lists of live nodes).
  int64_t views = 0;
  int64_t events = 0;
  /// Simulated time.
  std::chrono::nanoseconds duration{0};
  /// Hash of all handled events in order, and of the parameters after each.
  uint64_t digest = 0;
  /// Maximum over all rounds; `nullopt` if not measured.
  std::optional<double> max_consensus_distance{};
};

/// Bounds derived from the fault-free baseline.
struct chaos_limits {
  /// Simulated time after which a run counts as hung.
  std::chrono::nanoseconds duration{0};
  /// Maximum without faults; `nullopt` if not measured.
  std::optional<double> max_consensus_distance{};
};

/// Runs a plan on the virtual clock and checks these invariants:
///
/// - The run finishes, or aborts with an error that names the missing nodes.
/// - No node repeats or skips an update, and every surviving peer completes all
///   updates.
/// - The final consensus distance is at most ten times the larger of its value
///   at the last view change and its fault-free maximum.
chaos_result run_with_invariant_checks(const run_plan& plan, size_t threads,
                                       const chaos_limits& limits);

} // namespace caps
