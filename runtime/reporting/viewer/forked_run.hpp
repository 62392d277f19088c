#pragma once

#include "runtime/reporting/viewer/background_runs.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// Forks a recording in the background after event `after`, with new settings,
/// and returns the path of the new recording. Throws like
/// `background_runs::begin`.
/// @param plugins the `--plugin` and `--trust` arguments to forward
std::filesystem::path begin_fork(background_runs& runs,
                                 const std::filesystem::path& recording,
                                 int64_t after,
                                 const std::vector<std::string>& settings,
                                 const std::vector<std::string>& plugins);

} // namespace caps
