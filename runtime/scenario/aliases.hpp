#pragma once

#include <toml++/toml.h>

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A deprecated spelling in a scenario, study or hosts file, and its
/// replacement.
///
///     {"old", "new"}                  a table or an array of tables
///     {"table.old", "other.new"}      a key, also across tables
///     {"node.old", "node.new"}        a key in every [[node]]
///     {"table.key=old", "new"}        a string value
struct scenario_alias {
  std::string_view from;
  std::string_view to;
  /// Restricts the alias to scenarios that select a component explicitly, such
  /// as "protocol.name=sparta". Alternative values are separated by `|`.
  std::string_view only_if{};
  /// For a value whose meaning changed: the TOML keys of the same table that
  /// reproduce the old behavior. Recorded scenarios get these instead of `to`.
  std::string_view old_behavior{};
};

/// The deprecated spellings of each kind of file, oldest first.
std::span<const scenario_alias> scenario_aliases();
std::span<const scenario_alias> study_aliases();
std::span<const scenario_alias> hosts_aliases();

/// Replaces deprecated spellings and preserves source locations.
/// @param layers a scenario's files and settings, each overriding those before
/// @param recorded whether the first layer was written by a run; it then keeps
/// its old behavior and causes no warnings
/// @returns one warning per replacement
/// @throws input_error if one layer has both spellings of a key or table
std::vector<std::string>
apply_aliases(std::span<toml::table> layers, bool recorded,
              std::span<const scenario_alias> aliases = scenario_aliases());

/// Parses the scenario of a recording or run folder into current spellings.
/// @throws input_error as `parse_toml` and `apply_aliases` do
toml::table parse_recorded_toml(std::string_view text,
                                const std::string& origin);

/// Replaces deprecated commands and flags in the arguments that follow the
/// program name.
/// @returns one warning per replacement
std::vector<std::string>
apply_command_aliases(std::span<std::string> arguments);

} // namespace caps
