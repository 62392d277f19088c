#pragma once

#include "messages/node_id.hpp"

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/message.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace caps {

inline constexpr int64_t no_round = -1;

/// A message between two nodes, as the network sees it.
struct transfer_request {
  node_id from = 0;
  node_id to = 0;
  /// Serialized size, without payloads that the receiving host already has.
  uint64_t bytes = 0;
  /// Time until the message has passed the edge's own limit (`link.bandwidth`).
  /// It overlaps with the transmission, and holds up no other edge.
  std::chrono::nanoseconds edge_time{0};
  /// The sender's round of synchronization, if it is a training node and sends
  /// tensors. Its first such message of a round is delayed by
  /// `host_costs::per_synchronization`.
  int64_t round = no_round;
  /// Whether it is a `flow_mark`, which is delivered as soon as the earlier
  /// messages have left, and does not affect the network.
  bool is_mark = false;
};

/// Delays after which copies of a message are delivered: none if it is lost,
/// two if it is duplicated.
struct send_outcome {
  std::array<std::chrono::nanoseconds, 2> delays{};
  size_t copies = 1;
};

/// Asks the `network_injector` to deliver a message.
struct transfer {
  transfer_request request;
  caf::actor destination;
  caf::message content;
  /// Relative to the arrival that the network determines.
  send_outcome outcome{};
};

} // namespace caps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::transfer)
