#pragma once

#include "actors/links/link_traffic.hpp"

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <caf/message.hpp>
#include <caf/stateful_actor.hpp>

#include <optional>

namespace caps {

/// A message on a link, handed to the link's delay injector in the sender's
/// process.
struct envelope {
  caf::actor destination;
  caf::message content;
  /// Serialized size.
  size_t bytes = 0;
};

struct delay_injector_state {
  static inline const char* name = "delay_injector";
  /// Initialized when the actor starts, unless already set.
  std::optional<link_traffic> traffic;
};

/// The actor that applies a non-ideal link's delays and faults, in the sender's
/// process. It delivers each `envelope` on behalf of its sender as `traffic`
/// determines. A `transfer` that comes with its full size and a
/// `network_injector` is forwarded there with the link's properties. A
/// `link_model` message reconfigures the link for subsequent messages.
caf::behavior delay_injector(caf::stateful_actor<delay_injector_state>* self,
                             const link_traffic& traffic);

} // namespace caps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::envelope)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::link_model)
