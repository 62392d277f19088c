// Carries a message's recording metadata from one process to another. Within a
// process, a message travels in an `observed_message` with its sender, size,
// digest and the event that caused it. A `traced_message` is the serializable
// form of that envelope.

#include "runtime/cluster/transport/message_trace.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/traced_message.hpp"

#include <utility>

namespace caps {

caf::message with_trace(caf::message message) {
  if (!message.match_elements<observed_message>())
    return message;
  const auto& [content, origin] = message.get_as<observed_message>(0);
  return caf::make_message(
    traced_message{origin.stamp, origin.versioned, origin.bytes, origin.digest,
                   origin.cause, origin.states, content});
}

caf::message from_trace(caf::message message) {
  if (!message.match_elements<traced_message>())
    return message;
  auto& traced = message.get_mutable_as<traced_message>(0);
  observed_message result;
  auto& origin = result.origin;
  origin.kind = message_kind(traced.content);
  origin.stamp = traced.stamp;
  origin.versioned = traced.versioned;
  origin.bytes = traced.bytes;
  origin.digest = traced.digest;
  origin.cause = traced.cause;
  origin.states = traced.states;
  result.content = std::move(traced.content);
  return caf::make_message(std::move(result));
}

} // namespace caps
