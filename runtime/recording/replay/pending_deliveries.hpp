#pragma once

#include "actors/compute/compute_pool.hpp"
#include "actors/network/node_directory.hpp"
#include "messages/node_id.hpp"
#include "runtime/engine/snapshots/in_flight.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"
#include "runtime/recording/store/rows.hpp"

#include <caf/actor.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

namespace caps {

/// The serialized membership messages (proposals and views) of a recording,
/// keyed by event sequence number.
using membership_payloads = std::map<int64_t, std::string>;

/// The number of deliveries of each message, keyed by source, destination and
/// message number.
using delivery_counts
  = std::map<std::tuple<node_id, node_id, int64_t>, int64_t>;

/// The data that a replay needs from a recording in addition to its events.
struct rerun_inputs {
  /// Set if links drop or duplicate messages, so that dropped messages are not
  /// buffered forever.
  std::optional<delivery_counts> counts{};
  membership_payloads messages{};
};

/// Returns the key of the message, timer or computation that a recorded event
/// handled.
in_flight_key key_of(const event_row& event);

/// Holds messages, timers and computations during a replay until their recorded
/// events deliver them. The nodes compute their own messages again, and the
/// recording dictates the order.
///
/// Control messages, which have no source node, do not come from this buffer.
/// `deliver` rebuilds a start, stop, evaluation or crash from its recorded
/// event, and a membership message from its recorded payload.
class pending_deliveries {
public:
  explicit pending_deliveries(rerun_inputs inputs)
    : inputs_(std::move(inputs)) {}

  /// Buffers a message intercepted by `event_sink::take`. With lossy links,
  /// discards it if the recording never delivers it.
  void take(node_id to, const observed_message& message,
            std::chrono::nanoseconds delay);

  /// Buffers a message or computation from a run snapshot. Returns false for a
  /// scheduled crash, which is not buffered.
  bool restore(const due_delivery& delivery);

  /// Discards the timers and the computation of a terminated node.
  void forget(node_id id);

  /// Enqueues the message of event `event` in its destination's mailbox.
  /// Returns an error description, or an empty string on success.
  /// @param nodes all must be idle
  std::string deliver(const event_row& event, node_directory& nodes);

  std::map<in_flight_key, in_flight> messages;
  /// When the pending computation of each node completes by the compute model,
  /// in nanoseconds since the start.
  std::map<node_id, int64_t> computations;

private:
  /// Returns the recorded number of deliveries of a message, or 1 if deliveries
  /// are not counted.
  int64_t copies_of(const in_flight_key& key) const;

  rerun_inputs inputs_;
};

} // namespace caps
