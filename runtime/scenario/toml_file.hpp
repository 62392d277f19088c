#pragma once

#include <filesystem>
#include <string>

namespace caps {

/// Reads a user-supplied configuration file.
/// @param kind file type for errors: "scenario", "study", "hosts"
/// @param expected description for errors, such as "an MPI hosts file"
/// @param wanted_by error prefix that locates the reference to the file; may be
///   empty
/// @throws input_error if the file is a directory, unreadable or larger than 64
///   MiB
std::string read_config_file(const std::filesystem::path& file,
                             const std::string& kind,
                             const std::string& expected,
                             const std::string& wanted_by = "");

/// Like `read_config_file`, for a TOML file.
std::string read_toml_text(const std::filesystem::path& file,
                           const std::string& kind,
                           const std::string& wanted_by = "");

} // namespace caps
