// Selects the CPU math kernels that a scenario or recording names, so that a
// run repeats bit for bit. Each function may re-execute the program (see
// `select_cpu_kernels`), so call it before writing any output.

#pragma once

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/scenario/scenario.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace caps {

/// Applies the scenario's `cpu_kernels` and `intra_op_threads`. If the kernels
/// are unavailable, `make_plan` fails later.
void select_kernels_for(const scenario& settings);

/// Selects the kernels that a recorded run used, if the recording names them.
/// @returns a warning if these kernels are unavailable on this machine, if
///   the run has used an operator without a deterministic kernel, or if
///   another version of the program or of LibTorch made the recording
std::optional<std::string> select_kernels_for(recording_file& file);

/// Like `select_kernels_for`, given a run directory or the path of a recording.
/// Does nothing if the recording is missing or unreadable.
void select_kernels_for_run(const std::filesystem::path& run);

} // namespace caps
