#pragma once

#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/report/run_report.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <vector>

namespace caps {

/// Exports finished or partial runs as TensorBoard event files, in the format
/// that `tensorboard_observer` writes during a run. Each run gets a
/// subdirectory named after its source directory, and a row in an HParams table
/// that has the union of their keys.
/// @throws error if a file cannot be written
void export_tensorboard(const std::vector<run_report>& all,
                        output_directory& to);

/// Returns the staleness histogram (message count by staleness) of the run in
/// `folder`; empty if staleness was not measured.
/// @throws data_error if the results are corrupt
std::map<int64_t, int64_t> staleness_in(const std::filesystem::path& folder);

} // namespace caps
