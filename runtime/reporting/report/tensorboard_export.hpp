// Converts the results of earlier runs to TensorBoard event files.

#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <vector>

namespace caps {

/// The options of `report --tensorboard`.
struct tensorboard_export_options : common_options {
  /// Run directories or recordings; at least one.
  std::vector<std::filesystem::path> input_runs;
  std::filesystem::path out;
  /// Replace earlier event files.
  bool force = false;
};

/// Exports finished or partial runs as TensorBoard event files, in the format
/// that `tensorboard_observer` writes during a run. Each run gets a
/// subdirectory named after its source directory, and a row in an HParams table
/// that has the union of their keys.
/// @throws input_error if the directory is not empty and `force` is not set
/// @throws data_error if a run is corrupt
/// @throws error if a file cannot be written
exit_code export_tensorboard(const tensorboard_export_options& options);

/// Returns the staleness histogram (message count by staleness) of the run in
/// `folder`; empty if staleness was not measured. A run with live TensorBoard
/// output also calls this, to add the histogram to its own event files.
/// @throws data_error if the results are corrupt
std::map<int64_t, int64_t> staleness_in(const std::filesystem::path& folder);

} // namespace caps
