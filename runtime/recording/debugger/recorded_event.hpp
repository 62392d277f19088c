#pragma once

#include "runtime/recording/format/query.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// One message handled by one node: a row of the `event` table, documented in
/// schema.hpp.
struct recorded_event {
  int64_t sequence = 0;
  /// Nanoseconds.
  int64_t time = 0;
  int64_t wall = 0;
  std::string kind;
  int64_t source = 0;
  int64_t destination = 0;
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

  /// Whether the message came from another node, as opposed to the node itself
  /// or the runtime.
  bool is_between_nodes() const { return source >= 0 && source != destination; }
};

/// The columns of a `recorded_event`, for SELECT.
extern const std::string_view event_columns;

/// Reads an event from a result row that starts with `event_columns`.
recorded_event event_of(query& row);

/// Returns the event with this sequence number, or `nullopt` if there is none.
std::optional<recorded_event> find_event(recording_file& file,
                                         int64_t sequence);

/// Returns all fields as a JSON object, with digests as 16 hexadecimal digits.
nlohmann::ordered_json to_json(const recorded_event& x);

/// Describes an event, e.g. "#118 at 40ms: gradient from node 2 to node 3".
std::string to_text(const recorded_event& x);

/// Formats a time in the largest unit that gives a magnitude of at least 1,
/// e.g. "1.25ms" or "3.0421s".
std::string time_text(int64_t nanoseconds);

/// Formats a digest as 16 hexadecimal digits.
std::string digest_text(int64_t digest);

} // namespace caps
