// Reads single events of a recording for the debugger.

#pragma once

#include "runtime/os/json_output.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/store/rows.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace caps {

/// Whether the message came from another node, as opposed to the node itself or
/// the runtime.
inline bool is_between_nodes(const event_row& event) {
  return event.source >= 0 && event.source != event.destination;
}

/// Reads an event from a result row that starts with `event_columns`.
event_row event_of(query& row);

/// Returns the event with this sequence number, or `nullopt` if there is none.
std::optional<event_row> find_event(recording_file& file, int64_t sequence);

/// Returns all fields as a JSON object, with digests as 16 hexadecimal digits.
json_object to_json(const event_row& event);

/// Returns the sender of a message between nodes, and null for other events.
json_object sender_json(const event_row& event);

/// Describes an event, e.g. "#118 at 40ms: gradient from node 2 to node 3".
std::string to_text(const event_row& event);

/// Formats a time in the largest unit that gives a magnitude of at least 1,
/// e.g. "1.25ms" or "3.0421s".
std::string time_text(int64_t nanoseconds);

/// Formats a digest as 16 hexadecimal digits.
std::string digest_text(int64_t digest);

} // namespace caps
