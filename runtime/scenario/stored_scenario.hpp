// Reads the scenario that a run has stored, as this program needs it: with
// today's keys, and with today's paths of its inputs. The run's files stay as
// they are.

#pragma once

#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

namespace caps {

/// @param text the scenario as the run in the directory `run` has stored it
/// @param version the schema version of `text`
std::string current_scenario(const std::string& text, int64_t version,
                             const std::filesystem::path& run);

/// Applies `current_scenario` to the `text` of `file` if that is the
/// scenario.toml of a run directory. Returns any other text as it is.
std::string current_scenario(std::string text,
                             const std::filesystem::path& file);

/// Returns the resolved form of a `current_scenario`, which can be compared
/// with the user's `own` resolved scenario.
/// @throws input_error if it is invalid, or names code that `own` does not
std::string resolve_beside(const std::string& stored, const std::string& own,
                           components registry);

} // namespace caps
