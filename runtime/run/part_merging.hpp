// In a multi-process run, each process records to its own file, a part. These
// functions merge the parts into one recording after the run. `processes`
// counts the node processes; the head's part has the next number.

#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/recording/store/recorder.hpp"

#include <spdlog/logger.h>

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// Returns the file names of all recording parts, including their journals and
/// logs.
std::vector<std::string> part_file_names(const recording_part_paths& parts,
                                         size_t processes);

/// Merges the per-process recording parts of a run into `to` and reports the
/// outcome. Deletes the parts, unless one is missing or the merge fails. A
/// failed merge is reported in the outcome instead of thrown.
recording_outcome merge_run_parts(const recording_part_paths& parts,
                                  size_t processes,
                                  const std::filesystem::path& to,
                                  recording_level level, spdlog::logger& log,
                                  bool quiet);

} // namespace caps
