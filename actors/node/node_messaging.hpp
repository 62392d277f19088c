#pragma once

#include "messages/protocol_message.hpp"

#include <caf/fwd.hpp>

#include <chrono>
#include <optional>
#include <string>

namespace caps {

/// The part of `node_context` through which a protocol sends messages, sets
/// timers and reads the time. `node_messenger` implements it.
class node_messaging {
public:
  using duration = std::chrono::nanoseconds;

  virtual ~node_messaging() = default;

  /// Stamps a message and sends it to `to`: an out-neighbor, or an in-neighbor
  /// for an answer. Unless the message is `versioned`, it refers to the
  /// parameters of the current step.
  /// @throws error if it exceeds a limit in message_limits.hpp
  virtual void send(node_id to, protocol_message content) = 0;

  /// Returns the factor by which a vector of `numel` elements, averaged for
  /// `handler`, would be larger with the large model that [target] simulates.
  /// Unset without such a model. Fails the run if the growth is unknown.
  virtual std::optional<double>
  growth_of_average(const std::string& /*handler*/, int64_t /*numel*/) {
    return std::nullopt;
  }

  /// Calls `protocol::process_timer` after `delay`.
  virtual void set_timer(duration delay) = 0;

  /// Simulated or elapsed time since training started; constant while the node
  /// handles a message.
  virtual duration now() const = 0;

  /// Counts a neighbor's message that timed out, for the edge statistics only.
  virtual void count_missed(node_id from) = 0;

  /// Returns the actor system, which is needed to serialize messages.
  virtual caf::actor_system& system() noexcept = 0;
};

} // namespace caps
