// Reads single events of a recording, and formats them as text and JSON for the
// debugger. format/schema.hpp documents the columns; `digest` is the hash of
// the message, and `state` that of the receiver's new parameters.

#include "runtime/recording/debugger/recorded_event.hpp"

#include "messages/base/options.hpp"

#include <fmt/format.h>

#include <array>
#include <cmath>

namespace caps {

event_row event_of(query& row) {
  return {.sequence = row.number(0),
          .time = row.number(1),
          .wall = row.number(2),
          .kind = row.text(3),
          .source = static_cast<node_id>(row.number(4)),
          .destination = static_cast<node_id>(row.number(5)),
          .message = row.number(6),
          .step = row.number(7),
          .version = row.number(8),
          .staleness = row.integer(9),
          .bytes = row.number(10),
          .digest = row.number(11),
          .state = row.integer(12),
          .node_step = row.number(13),
          .loss = row.real(14),
          .norm = row.real(15),
          .cause = row.integer(16),
          .sent = row.integer(17)};
}

std::optional<event_row> find_event(recording_file& file, int64_t sequence) {
  query row{file, fmt::format("SELECT {} FROM event WHERE sequence = ?",
                              event_columns)};
  if (!row.bind(sequence).next())
    return std::nullopt;
  return event_of(row);
}

json_object to_json(const event_row& event) {
  return {{"sequence", event.sequence},
          {"time", event.time},
          {"wall", event.wall},
          {"kind", event.kind},
          {"source", event.source},
          {"destination", event.destination},
          {"message", event.message},
          {"step", event.step},
          {"version", event.version},
          {"staleness", json_or_null(event.staleness)},
          {"bytes", event.bytes},
          {"digest", digest_text(event.digest)},
          {"state", json_or_null(event.state.transform(digest_text))},
          {"node_step", event.node_step},
          {"loss", json_or_null(event.loss)},
          {"norm", json_or_null(event.norm)},
          {"cause", json_or_null(event.cause)},
          {"sent", json_or_null(event.sent)}};
}

json_object sender_json(const event_row& event) {
  return is_between_nodes(event) ? json_object(event.source) : nullptr;
}

std::string to_text(const event_row& event) {
  auto description = is_between_nodes(event)
                       ? fmt::format("from node {} to node {}", event.source,
                                     event.destination)
                       : fmt::format("at node {}", event.destination);
  return fmt::format("#{} at {}: {} {}", event.sequence, time_text(event.time),
                     event.kind, description);
}

std::string time_text(int64_t nanoseconds) {
  struct unit {
    double nanoseconds;
    const char* name;
  };
  constexpr std::array units{unit{1e9, "s"}, unit{1e6, "ms"}, unit{1e3, "us"}};
  auto value = static_cast<double>(nanoseconds);
  for (const auto& candidate : units)
    if (std::abs(value) >= candidate.nanoseconds)
      return to_text(value / candidate.nanoseconds) + candidate.name;
  return nanoseconds == 0 ? "0s" : fmt::format("{}ns", nanoseconds);
}

std::string digest_text(int64_t digest) {
  return fmt::format("{:016x}", static_cast<uint64_t>(digest));
}

} // namespace caps
