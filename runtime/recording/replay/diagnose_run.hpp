#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/debugger/diagnosis/diagnosis.hpp"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>

namespace caps {

/// How `diagnose_run` may re-execute a recording.
struct reexecution_options {
  /// Returns the plan of the recorded run. It is called only if there is
  /// something to examine, and throws `error` to refuse.
  std::function<run_plan(recording_file&)> plan;
  size_t threads = 1;
  std::chrono::nanoseconds time_limit{};
  /// Cancels the re-execution; may be null.
  const std::atomic<bool>* canceled = nullptr;
  /// Whether to also examine signs that healthy runs may show, such as
  /// unusually large gradients; see `diagnosis_options`.
  bool verifies_outliers = true;
};

/// Opens a recording and finds out why its run diverged or degraded. The
/// command line, reports and the end of a run use it.
/// @throws data_error if the recording is missing or corrupt
diagnosis diagnose_run(const std::filesystem::path& recording,
                       const reexecution_options& options);

} // namespace caps
