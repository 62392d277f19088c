#pragma once

#include <filesystem>
#include <string_view>

// Keeps a copy in memory of a configuration file that was given as a pipe. A
// pipe can be read only once, but the runtime may read the file again, even
// after it re-executes itself.

namespace caps {

/// Keeps what was read from `file` if it is a pipe or a terminal.
/// @throws error if the system has no memory or descriptor left
void cache_if_pipe(const std::filesystem::path& file, std::string_view content);

/// Returns the path of the cached content of `file`, or else `file`.
std::filesystem::path cached_path_of(const std::filesystem::path& file);

} // namespace caps
