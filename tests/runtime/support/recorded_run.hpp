#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "tests/support/files.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace caps::test {

/// The results and recording of a test run.
struct recorded_run {
  std::filesystem::path file;
  run_end end;
  recording_outcome outcome;
  /// Errors reported by the recorder.
  std::vector<std::string> failures;
  /// The final parameters of every node, as bytes.
  std::map<node_id, std::string> weights;
  uint64_t bytes_sent = 0;
  /// For a fork, the event of the snapshot that it resumed from; 0 if it
  /// re-executed from the start.
  int64_t from = 0;
};

/// Where a fork begins.
enum class fork_start : uint8_t { last_state, first_event };

/// A small least-squares problem for three nodes, four epochs of six steps;
/// `settings` override keys.
run_plan small_plan(const std::vector<std::string>& settings);

/// Runs and records `small_plan(settings)`.
recorded_run record(const std::filesystem::path& file,
                    const std::vector<std::string>& settings, size_t threads);

/// Runs and records `plan`; `metadata` override the recording's metadata.
recorded_run record(const std::filesystem::path& file, const run_plan& plan,
                    size_t threads,
                    const std::map<std::string, std::string>& metadata = {});

/// Forks a recorded run after an event. Propagates errors from `with_changes`.
recorded_run fork(const recorded_run& original,
                  const std::filesystem::path& file, int64_t after,
                  const std::vector<std::string>& settings,
                  fork_start start = fork_start::last_state);

/// Resumes a real-clock run from a run snapshot. Propagates errors from
/// `run_real`.
recorded_run go_on(const recorded_run& original,
                   const std::filesystem::path& file, const run_snapshot& from);

/// Returns all rows of a table as text, without wall-clock times.
std::vector<std::string> contents(const recorded_run& run,
                                  const std::string& table);

/// All rows of the table `event`.
std::vector<event_row> events_of(const recorded_run& run);

/// Checks that a recording or fork replays exactly, both as a whole and event
/// by event.
void check_replays(const recorded_run& run);

} // namespace caps::test
