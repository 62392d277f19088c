// Finds the forks that were made of a recording earlier, so that the viewer can
// offer them.

#pragma once

#include "runtime/recording/format/fork_parent.hpp"

#include <filesystem>
#include <map>

namespace caps {

/// Returns the forks of `recording` by their absolute paths. Looks in the run
/// directories whose names contain "-fork", as the default ones do, in runs/
/// and beside the recording's own directory.
std::map<std::filesystem::path, fork_parent>
find_saved_forks(const std::filesystem::path& recording);

} // namespace caps
