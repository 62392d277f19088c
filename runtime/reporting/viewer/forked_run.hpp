#pragma once

#include "runtime/reporting/viewer/background_runs.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// Starts a fork for the viewer: a new run, in a child process, that repeats a
/// recording up to event `after` and then continues with `settings`. Returns
/// the path of the new recording as soon as it is readable. Throws like
/// `background_runs::begin`.
/// @param plugins the `--plugin` and `--trust` arguments to forward
std::filesystem::path begin_fork(background_runs& runs,
                                 const std::filesystem::path& recording,
                                 int64_t after,
                                 const std::vector<std::string>& settings,
                                 const std::vector<std::string>& plugins);

} // namespace caps
