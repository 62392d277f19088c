// Translates what a run of an earlier schema version has stored of its scenario
// into today's keys, with the same meaning.

#pragma once

#include <cstdint>
#include <string>

namespace caps {

/// Upgrades the TOML of a resolved scenario. Malformed text is returned as it
/// is, for the reader to report.
std::string upgrade_scenario(std::string text, int64_t version);

/// Upgrades a "key=value" that a fork has applied during its run.
std::string upgrade_setting(std::string setting, int64_t version);

} // namespace caps
