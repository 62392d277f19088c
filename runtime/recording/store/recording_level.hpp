// The levels of detail at which a run can be recorded.

#pragma once

#include <cstdint>
#include <string_view>

namespace caps {

/// The level of detail of a recording. Each level includes the previous ones.
enum class recording_level : uint8_t {
  off,
  /// Metrics and notes.
  metrics,
  /// Every event, with digests, and snapshots.
  events,
  /// The serialized content of every message.
  payloads,
};

/// Parses a level name.
/// @throws input_error if the name is unknown
recording_level parse_recording_level(std::string_view name);
std::string_view to_text(recording_level level);

/// Whether the level with this name includes events.
inline bool records_events(std::string_view level) {
  return parse_recording_level(level) >= recording_level::events;
}

} // namespace caps
