#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

namespace caps {

/// The schema version of everything that a run saves for later commands: its
/// scenario, the recording's tables and metadata, the messages and states in
/// it, and `outline_file`. tests/README.md says how to increment it.
inline constexpr int32_t recording_version = 15;

/// The versions of all releases. Reading upgrades the earlier ones; see
/// scenario/scenario_upgrade.hpp and recording/format/state_upgrade.hpp.
inline constexpr std::array released_versions{9, recording_version};

constexpr bool is_released_version(int64_t version) {
  return std::ranges::contains(released_versions, version);
}

/// The file of a run directory that names its version.
inline constexpr auto outline_file = "outline.json";

} // namespace caps
