#pragma once

#include "runtime/recording/debugger/diagnosis/finding.hpp"
#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <nlohmann/json_fwd.hpp>

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace caps {

/// Why a recorded run diverged or degraded.
struct diagnosis {
  std::filesystem::path recording;
  /// In event order; empty for a healthy run.
  std::vector<finding> findings{};
  /// Why the diagnosis is incomplete, as a sentence; usually empty.
  std::string remark{};

  /// Returns the shell command that applies a subcommand to the recording.
  std::string command(const std::string& name) const;

  /// Returns newline-terminated lines that are safe to print.
  std::string text() const;

  /// The fields of a finding are described in
  /// runtime/python/caps_runtime/diagnosis.py.
  nlohmann::ordered_json json() const;
};

/// Tells `diagnose` how to re-execute the run, and how thorough to be.
struct diagnosis_options {
  /// Returns exact node states, for examining gradients and for forking. It is
  /// called at most once, and only if there is an anomaly or the loss has
  /// stalled. If the run has an anomaly, an error from this function or from
  /// the states is reported in `diagnosis::remark`.
  std::function<node_states&()> reexecute;
  /// Whether to examine nodes with unusually large gradients even if the loss
  /// falls, and all nodes if it has stalled. Healthy runs may have either, so
  /// the automatic diagnosis at the end of a run sets this only if the run has
  /// diverged.
  bool verifies_outliers = true;
};

/// Finds the first abnormal events of a run and their causes. Something is a
/// cause only if a fork without it is healthy. A healthy run costs one pass
/// over its events.
/// @throws data_error if the recording is corrupt
diagnosis diagnose(recording_file& file, const diagnosis_options& options);

} // namespace caps
