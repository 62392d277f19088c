// The rows of a recording's tables `event` and `note`.

#pragma once

#include "messages/node_id.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace caps {

struct event_end;

/// Reinterprets `x` as signed, because SQLite has no unsigned integers.
constexpr int64_t signed_bits(uint64_t x) {
  return static_cast<int64_t>(x);
}

/// A row of a recording's `event` table. The columns are documented in
/// schema.hpp.
struct event_row {
  int64_t sequence = 0;
  int64_t time = 0;
  int64_t wall = 0;
  std::string kind;
  node_id source = no_node;
  node_id destination = no_node;
  int64_t message = 0;
  int64_t step = 0;
  int64_t version = 0;
  std::optional<int64_t> staleness;
  int64_t bytes = 0;
  int64_t digest = 0;
  std::optional<int64_t> state;
  int64_t node_step = 0;
  std::optional<double> loss;
  std::optional<double> norm;
  std::optional<int64_t> cause;
  std::optional<int64_t> sent;

  friend bool operator==(const event_row&, const event_row&) = default;
};

/// The columns of an `event_row`, for SELECT.
constexpr std::string_view event_columns
  = "sequence, time, wall, kind, source, destination, message, step, version, "
    "staleness, bytes, digest, state, node_step, loss, norm, cause, sent";

/// Calls `f` with all columns of an event, in their order in the table.
template <class Row, class F>
auto with_columns(Row& event, F f) {
  return f(event.sequence, event.time, event.wall, event.kind, event.source,
           event.destination, event.message, event.step, event.version,
           event.staleness, event.bytes, event.digest, event.state,
           event.node_step, event.loss, event.norm, event.cause, event.sent);
}

/// Whether the process was killed while handling the event, so that its outcome
/// is unknown.
inline bool is_incomplete(const event_row& event) {
  return event.wall == 0;
}

/// A row of the table `note`.
struct note_row {
  int64_t sequence = 0;
  int64_t time = 0;
  node_id node = no_node;
  bool failure = false;
  std::string text;
};

/// Returns the chained checksum of an event, computed from its columns and the
/// previous row's checksum `before`.
uint64_t chain(const event_row& event, uint64_t before);

/// Converts a completed event to a row of the `event` table.
/// @param wall wall-clock nanoseconds since the recording began
event_row row_of(const event_end& event, int64_t wall);

} // namespace caps
