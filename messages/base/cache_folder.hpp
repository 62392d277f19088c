#pragma once

#include <filesystem>

namespace caps {

/// Returns $XDG_CACHE_HOME/caps or ~/.cache/caps; empty if neither variable is
/// set. The directory need not exist.
std::filesystem::path cache_folder();

} // namespace caps
