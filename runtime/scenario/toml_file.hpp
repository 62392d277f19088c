#pragma once

// Reads configuration files, such as scenarios and hosts files, with errors
// that name the file, line and column.

#include <toml++/toml.h>

#include <filesystem>
#include <string>
#include <string_view>

namespace caps {

/// Formats a source location as "file:line:column" or as the command-line
/// setting. Empty if unknown.
std::string location_of(const toml::source_region& region);

/// Resolves a path relative to the file that contains `value`, or to the
/// working directory for a command-line setting.
std::filesystem::path resolve_toml_path(const toml::node& value,
                                        const std::string& name);

/// Parses a TOML document.
/// @param origin its file name, or "--set ..." for a command-line setting
/// @throws input_error with the location for invalid syntax or keys nested too
///   deeply
toml::table parse_toml(std::string_view text, const std::string& origin);

/// Merges `from` into `into` recursively; `from` takes precedence. Values are
/// moved, because a copy would lose their source locations.
void merge_tables(toml::table& into, toml::table&& from);

/// Formats a value as `to_toml` does, with control characters escaped.
std::string toml_value_text(const toml::node& value);

/// Describes a value for "expected ..., found ..." errors.
std::string found(const toml::node& value);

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
