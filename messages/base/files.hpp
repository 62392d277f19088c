// Helpers for reading files and locating directories.

#pragma once

#include <array>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace caps {

/// Returns the contents of a file, or an empty string if it cannot be read or
/// is not a regular file: a FIFO or device could block or never end.
inline std::string text_of_file(const std::filesystem::path& file) {
  if (std::error_code unknown; !std::filesystem::is_regular_file(file, unknown))
    return {};
  std::ifstream in{file, std::ios::binary};
  std::string result;
  std::array<char, 1 << 14> block{};
  while (auto count = in.rdbuf()->sgetn(block.data(), block.size()))
    result.append(block.data(), static_cast<size_t>(count));
  return result;
}

/// The entries of a folder, sorted by name.
/// @throws data_error if the folder cannot be read
std::vector<std::filesystem::path>
folder_entries(const std::filesystem::path& folder);

/// Returns $XDG_CACHE_HOME/caps or ~/.cache/caps; empty if neither variable is
/// set. The directory need not exist.
std::filesystem::path cache_folder();

/// Like `cache_folder`, but returns $XDG_STATE_HOME/caps or
/// ~/.local/state/caps.
std::filesystem::path state_folder();

} // namespace caps
