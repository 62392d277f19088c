#pragma once

#include "runtime/os/common_options.hpp"
#include "runtime/recording/debugger/branch_set.hpp"
#include "runtime/run/fork_outcome.hpp"

#include <atomic>
#include <filesystem>
#include <set>
#include <string>

namespace caps {

/// Runs `caps_runtime fork` for the replay debugger, and relays its output to
/// standard error. The fork runs in a child process, because a run takes over
/// the signals and may exit on Ctrl-C, whereas the debugger must go on.
/// @param approved_code the plugins and Python code that may run without
///   `--trust`
/// @param canceled stops the run when set; may be null
/// @pre `request.out` is set
/// @throws error with `exit_code::interrupted` if it was canceled
fork_outcome run_fork_process(const std::filesystem::path& recording,
                              const branch_request& request,
                              const common_options& options,
                              const std::set<std::string>& approved_code,
                              const std::atomic<bool>* canceled);

} // namespace caps
