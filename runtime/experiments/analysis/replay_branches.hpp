#pragma once

#include "runtime/experiments/analysis/recording_tools.hpp"
#include "runtime/recording/debugger/branch_set.hpp"

#include <memory>

namespace caps {

/// Opens `options.recording` in the replay debugger. A branch is one recording
/// that the debugger has open: this one is branch 1, and each `fork` command
/// adds another.
///
/// Selecting the recording's CPU kernels may re-execute the process, so call
/// this before writing any output. Both arguments must outlive the result.
/// @throws data_error if the recording is missing or corrupt
std::unique_ptr<branch_set> open_branches(const replay_options& options,
                                          const components& registry);

} // namespace caps
