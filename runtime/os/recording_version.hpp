#pragma once

#include <cstdint>

namespace caps {

/// The schema version of everything that a run saves for later commands: the
/// recording's tables and metadata, the messages and states in it, and
/// outline.json. Readers refuse any other version. After incrementing it, add
/// saved runs as tests/README.md describes.
inline constexpr int32_t recording_version = 15;

} // namespace caps
