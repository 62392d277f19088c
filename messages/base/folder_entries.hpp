#pragma once

#include <filesystem>
#include <vector>

namespace caps {

/// The entries of a folder, sorted by name.
/// @throws data_error if the folder cannot be read
std::vector<std::filesystem::path>
folder_entries(const std::filesystem::path& folder);

} // namespace caps
