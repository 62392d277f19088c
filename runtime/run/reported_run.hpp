#pragma once

#include "messages/base/errors.hpp"
#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "runtime/reporting/outputs/metrics_csv.hpp"

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Connects a run to its outputs: the result files, the recording, the log and
// the console. New, resumed and forked runs all go through `run_and_report`.

namespace caps {

class memory_meter;
struct external_observer;

/// Controls the output files and console output of a run.
struct report_options {
  /// Output directory; created if missing.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
  /// Source of the scenario, for the log.
  std::string origin;
  /// Warnings in addition to those of the plan.
  std::vector<std::string> warnings;
  /// Scenario changes applied during the run.
  std::vector<scenario_change> changes;
  /// For a fork: identifies the recording and the event that it branched from.
  /// Stored in the new recording; see `describe_parent`.
  std::optional<std::string> parent;
  /// Last event replayed in recorded order before the clock takes over; 0 for
  /// none.
  int64_t prefix_length = 0;
  /// When restoring a run snapshot (`run_settings::from`): the recording to
  /// copy up to that snapshot.
  recording_file* original = nullptr;
  /// When resuming in place: returns whether the run has caught up with the
  /// earlier results, given the number of recorded events. Until then the
  /// earlier results are backed up, and they are restored if the run stops
  /// short. Empty for other runs.
  std::function<bool(int64_t recorded)> caught_up{};
  std::string log_level = "info";
  bool quiet = false;
  bool json = false;
  /// May be null.
  external_observer* extra_observer = nullptr;
  /// Receives each row of metrics.csv; may be empty.
  metrics_csv::listener on_row{};
  /// Called when the nodes begin to run; may be empty. `fork` uses it to tell
  /// the debugger that the output directory now holds a run.
  std::function<void()> on_training{};
};

/// Returns the warnings of `plan`, followed by those of `options`.
std::vector<std::string> all_warnings(const run_plan& plan,
                                      const report_options& options);

/// Returns where the local processes of a run write their own recordings, the
/// parts that are merged afterward. Empty for a single process, or if events
/// are not recorded.
recording_part_paths plan_recording_parts(const run_plan& plan,
                                          size_t processes,
                                          const std::filesystem::path& out);

/// Creates a node process's part recorder. Returns null if the process does
/// not record.
std::unique_ptr<recorder> make_part_recorder(const run_plan& plan,
                                             const launch_spec& spec);

/// Executes a plan and returns the outcome. The peak memory of other hosts goes
/// to the meter.
using run_driver = std::function<run_end(const run_services&, memory_meter&)>;

/// Runs a plan with all outputs: result files, recording, log and console.
/// @returns the exit code of the run
/// @throws error if a resumed run is interrupted before it catches up with the
///   earlier results
exit_code run_and_report(const run_plan& plan, const run_settings& settings,
                         const report_options& options,
                         const run_driver& execute);

} // namespace caps
