#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/report/finished_run.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <memory>

namespace caps {

/// Reads a finished or partial run from its directory or its recording.
class run_reader {
public:
  /// @param source a recording, or a run directory, whose recording is opened
  ///   too if it has one
  /// @throws data_error if `source` is neither, or a file is corrupt
  explicit run_reader(const std::filesystem::path& source);

  /// Reads a run directory as if it had no recording. Throws like the
  /// constructor.
  static run_reader without_recording(const std::filesystem::path& folder);

  const finished_run& run() const noexcept { return run_; }

  /// The open recording; null if there is none.
  recording_file* recording() const noexcept { return recording_.get(); }

  /// Rebuilds the run's plan from its scenario, always on the CPU.
  /// @param setup receives progress; may be null
  /// @throws error if the dataset is missing, a plugin is not trusted, or the
  ///   node count or the data differ from the recording
  run_plan rebuild_plan(const components& registry, setup_phase* setup) const;

private:
  run_reader() = default;

  finished_run run_;
  std::unique_ptr<recording_file> recording_;
};

} // namespace caps
