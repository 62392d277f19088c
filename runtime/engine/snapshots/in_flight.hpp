#pragma once

#include "actors/observation/event_sink.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>
#include <tuple>

// Bookkeeping of the messages, timers and computation results that are on their
// way to a node. `distributed_snapshot` saves them in a run snapshot, and
// `pending_deliveries` holds them back during a replay.

namespace caps {

/// An in-flight item is identified by destination, kind, source and sequence
/// number.
enum class in_flight_kind : uint8_t { message, timer, computation };
using in_flight_key = std::tuple<node_id, in_flight_kind, node_id, int64_t>;

/// An undelivered message, timer or computation result, as tracked for
/// distributed snapshots and replay.
struct in_flight {
  observed_message msg;
  /// Delay of a timer.
  std::chrono::nanoseconds delay{0};
  /// Remaining deliveries; more than one if the link duplicated the message.
  int64_t deliveries_left = 1;
};

inline in_flight_key in_flight_key_of(node_id destination,
                                      std::string_view kind, node_id source,
                                      int64_t number) {
  auto what = in_flight_kind::message;
  if (source == destination)
    what = kind == event_kind::timer ? in_flight_kind::timer
                                     : in_flight_kind::computation;
  return {destination, what, source, number};
}

inline in_flight_key in_flight_key_of(node_id to, const event_origin& origin) {
  return in_flight_key_of(to, origin.kind, origin.stamp.source,
                          static_cast<int64_t>(origin.stamp.sequence));
}

} // namespace caps
