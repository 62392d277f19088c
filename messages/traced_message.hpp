#pragma once

#include "messages/message_checks.hpp"
#include "messages/types.hpp"

#include <caf/message.hpp>
#include <caf/meta/type_name.hpp>

#include <cstdint>

namespace caps {

/// Wraps an inter-process message of a recorded run with what the receiver's
/// recording needs to know about its origin, because each process records only
/// the events of its own nodes. It exists only on the wire: the data plane
/// converts an `observed_message` to it when sending, and back on arrival.
struct traced_message {
  message_stamp stamp;
  /// Whether the sender set the parameter version explicitly. A server records
  /// the staleness of a worker's message only then.
  bool versioned = false;
  /// Serialized size.
  uint64_t bytes = 0;
  /// Digest of the content without its stamp.
  uint64_t digest = 0;
  /// Sequence number of the causing event in the sender's process.
  int64_t cause = 0;
  /// The number of the last run snapshot for which the sender had saved its
  /// state.
  int64_t states = 0;
  caf::message content;
};

auto inspect(auto& f, traced_message& message) {
  return inspect_envelope(f, message.content,
                          caf::meta::type_name("traced_message"), message.stamp,
                          message.versioned, message.bytes, message.digest,
                          message.cause, message.states);
}

} // namespace caps
