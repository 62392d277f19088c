#pragma once

// Parses, checks and generates settings. A setting is the argument of one
// `--set`, such as "optimizer.lr=0.1", and overrides a key of the scenario.

#include <toml++/toml.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Parses a `--set` argument, "a.b=value". A value that is not valid TOML is
/// read as a string, so `protocol.name=dsgd` needs no quotes.
/// @throws input_error if the argument is malformed
toml::table parse_setting(const std::string& setting);

/// The inverse of `parse_setting`.
std::string to_setting(toml::table layer);

/// Maps each dotted key that `settings` assign to its last value, as TOML text.
/// Inline tables are flattened: "a={b=1}" assigns "a.b".
/// @throws input_error if a setting is malformed
std::map<std::string, std::string>
assigned_values(const std::vector<std::string>& settings);

/// Rejects settings that a command would overwrite or ignore.
/// @param keys dotted keys, or names of whole tables
/// @throws input_error with `reason` if `settings` assign one of `keys`
void reject_settings(const std::vector<std::string>& settings,
                     const std::vector<std::string>& keys,
                     std::string_view reason);

/// Returns the settings that turn the scenario `before` into `after`. They have
/// the same effect on the user's original files, from which `before` was
/// resolved. Reports suggest changes that would speed up a run in this form.
/// @param before, after results of `to_toml` with the same tables and keys.
///   Only the entries of arrays of tables may differ in their keys, and `after`
///   may append entries.
std::vector<std::string> settings_between(std::string_view before,
                                          std::string_view after);

} // namespace caps
