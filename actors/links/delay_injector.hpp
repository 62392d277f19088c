#pragma once

#include "actors/links/link_traffic.hpp"

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <caf/message.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <optional>

namespace caps {

/// A message on a link, handed to the link's delay injector in the sender's
/// process.
struct envelope {
  caf::actor destination;
  caf::message content;
  /// Serialized size.
  size_t bytes = 0;
  /// Whether the link's `message_loss` applies.
  bool may_be_lost = true;
  /// See `transfer_request::is_mark`.
  bool is_mark = false;
};

/// Applies a non-ideal link's delays and faults, in the sender's process.
using delay_injector_actor = caf::typed_actor<
  // Delivers the content on behalf of its sender, late, twice or not at all.
  caf::reacts_to<envelope>,
  // Adds the link's properties to a transfer, given its full size in bytes and
  // whether it may be lost, and forwards it to the network's injector.
  caf::reacts_to<transfer, size_t, bool, caf::actor>,
  // Delivers a control message after all earlier messages: through the
  // network's injector, or directly if that is null.
  caf::reacts_to<transfer, caf::actor>,
  // Reconfigures the link for subsequent messages.
  caf::reacts_to<link_model>>;

struct delay_injector_state {
  static inline const char* name = "delay_injector";
  /// Initialized when the actor starts, unless already set.
  std::optional<link_traffic> traffic;
};

/// The actor that delays, drops and duplicates the messages of one link. A
/// node's `outbox` spawns one for each outgoing link that is not ideal.
/// @param from the sending node
/// @param progress_interval a message that takes at least this long at the
///   link's bandwidth is reported to its receiver with `transfer_progress`
delay_injector_actor::behavior_type delay_injector(
  delay_injector_actor::stateful_pointer<delay_injector_state> self,
  const link_traffic& traffic, node_id from,
  link_traffic::duration progress_interval);

} // namespace caps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::envelope)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::link_model)
