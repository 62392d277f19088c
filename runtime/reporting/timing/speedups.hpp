#pragma once

#include "runtime/engine/execution/run.hpp"

#include <string>
#include <vector>

// Explains the time of a finished run by experiment, for its report: simulates
// it again with one class of resources improved at a time, as in causal
// profiling (Curtsinger and Berger, "Coz", 2015).

namespace caps {

/// The time that one `improvement` would save.
struct speedup {
  /// The improvement's name, such as "twice the uplinks", and the arguments of
  /// `--set` that apply it.
  std::string name;
  std::vector<std::string> settings;
  /// Negative if the change slows the run down.
  double saved_seconds = 0;
  double saved_fraction = 0;
};

struct speedup_table {
  /// The largest saving first. Empty if the run's time cannot be reproduced, or
  /// if only computation takes time.
  std::vector<speedup> rows;
  /// Sentences on what was estimated or not tried.
  std::vector<std::string> notes;
};

/// The length and time of the original run, which must be a successful
/// simulation whose settings never changed.
struct measured_run {
  /// The length of the run, in steps, or in rounds if it is federated.
  int64_t length = 0;
  double simulated_seconds = 0;
  double wall_seconds = 0;
};

/// Simulates a run once per improvement, and reports the time that each saves.
/// A long run is extrapolated from two short ones.
///
/// As a control, the unchanged run is simulated first. If its time is off by
/// more than 3 %, the table has no rows. No experiment starts after a minute of
/// wall-clock time.
/// @pre `plan.facts.has_model`
/// @throws error if the user interrupts it
speedup_table find_speedups(const run_plan& plan, const measured_run& run,
                            const run_settings& settings);

/// Returns a table without rows that gives `reason`.
speedup_table without_speedups(std::string_view reason);

} // namespace caps
