#pragma once

#include "actors/node/node_context.hpp"
#include "actors/protocols/core/continuation.hpp"
#include "messages/protocol_message.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

// The record that a `channel`, a node's messaging layer, keeps of each
// operation that waits for messages or for a time. It is plain data, so that
// snapshots can include it.

namespace caps {

/// Identifies an operation that waits. Positive, and never repeated on a node.
using wait_id = int64_t;

/// The conditions under which a wait ends before all of its members (the
/// awaited nodes) have answered, and what happens if one of them fails.
struct wait_options {
  /// Ends after this many messages; 0 for all.
  int64_t quorum = 0;
  /// Once the quorum is reached, waits up to this long for the other messages.
  std::chrono::nanoseconds grace{0};
  /// Ends after this time with the messages that have arrived.
  std::optional<std::chrono::nanoseconds> deadline{};
  /// If fewer have arrived by the deadline, waits on for this many.
  int64_t minimum = 0;
  /// Losing a member fails the run. Otherwise it is listed as `missing`.
  bool required = false;
  /// Keeps waiting for a member that a membership view has removed, and repeats
  /// the request when it is back.
  bool persistent = false;
  /// For posts (messages that are collected by round): nothing is
  /// retransmitted, and the wait ends after `communication.timeout` of silence.
  /// It delivers all posts up to its round, from any node, so a late post is
  /// used by a later wait.
  bool best_effort = false;
  /// With `best_effort`, also delivers the posts of later rounds.
  bool takes_later_rounds = false;
};

/// The probing state for one node whose message a wait still lacks. A probe
/// asks a silent node about that message. The answers reveal lost messages,
/// failed nodes and deadlocks.
struct awaited_member {
  /// The request's fields for this node alone, kept while the request may have
  /// to be repeated.
  message_body request{};
  /// Start of its silence, unless it was heard since.
  std::chrono::nanoseconds since{0};
  std::chrono::nanoseconds next_probe{0};
  std::chrono::nanoseconds probe_interval{0};
  /// Whether it has yet to answer the last probe.
  bool is_probed = false;
  /// The length of the chain of waits from it to a node with work pending, as
  /// it last reported. It grows without bound in a deadlock.
  int64_t distance = 0;
  /// Flags of the probes: which copy of the request or answer they ask about.
  uint8_t probe_flags = 0;
  /// Its `peer_record::data_received` when the wait began.
  int64_t received_before = 0;
};

/// An operation that waits for messages or for a time, as plain data.
struct pending_wait {
  enum class type : uint8_t {
    /// Only for time to pass.
    timer,
    /// Replies to the request whose number is `id`.
    replies,
    /// A single node's reply to request `id`; that reply becomes the event.
    reply,
    /// Round `round` of the posts of `kind`.
    posts,
    /// Any message that calls a handler.
    any_message,
  };

  type awaits = type::timer;
  wait_id id = 0;
  /// Names the request or the posts, or describes the awaited message.
  std::string kind{};
  int64_t round = 0;
  wait_options options{};
  continuation then{};
  std::chrono::nanoseconds since{0};
  /// When it ends, unless a slow transfer extends a best-effort wait.
  std::optional<std::chrono::nanoseconds> ends{};
  /// The silence after which a best-effort wait ends.
  std::chrono::nanoseconds timeout{0};
  /// The part of the request that all members get.
  protocol_message request{};
  std::map<node_id, awaited_member> members{};
  /// When a member or this node goes offline, in nanoseconds, if either ever
  /// does. From then on, that member is not awaited.
  std::map<int64_t, int64_t> offline_at{};
  /// Members that have answered.
  int64_t answers = 0;
  std::vector<protocol_message> received{};
  std::vector<node_id> missing{};
  /// Why the last of `missing` was given up.
  std::string failure{};
  bool is_complete = false;

  bool awaits_replies() const noexcept {
    return awaits == type::replies || awaits == type::reply;
  }

  /// Returns the member's entry of `offline_at`, or else the largest duration.
  std::chrono::nanoseconds offline_time(node_id member) const;

  /// Returns a phrase for diagnostics, such as "the reply to 'fit'".
  std::string describe() const;

  void visit_state(state_visitor& visitor, node_context& node);
};

auto inspect(auto& f, awaited_member& member) {
  return f(member.request, member.since, member.next_probe,
           member.probe_interval, member.is_probed, member.distance,
           member.probe_flags, member.received_before);
}

} // namespace caps
