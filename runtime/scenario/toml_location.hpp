#pragma once

#include <toml++/toml.h>

#include <filesystem>
#include <string>
#include <string_view>

namespace caps {

/// Formats a source location as "file:line:column" or as the command-line
/// setting. Empty if unknown.
std::string location_of(const toml::source_region& region);

/// Resolves a path relative to the file that contains `x`, or to the working
/// directory for a command-line setting.
std::filesystem::path resolve_toml_path(const toml::node& x,
                                        const std::string& name);

/// Parses a TOML document.
/// @param origin its file name, or "--set ..." for a command-line setting
/// @throws input_error with the location for invalid syntax or keys nested too
///   deeply
toml::table parse_toml(std::string_view text, const std::string& origin);

/// Describes a value for "expected ..., found ..." errors.
std::string found(const toml::node& x);

} // namespace caps
