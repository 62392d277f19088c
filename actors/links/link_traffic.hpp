#pragma once

#include "actors/links/link_model.hpp"
#include "actors/network/transfer.hpp"
#include "messages/base/random_stream.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace caps {

class state_visitor;

/// Computes the delay, loss and duplication of each message on one link, the
/// edge between two nodes that [link] or [[edge]] describes. The result depends
/// only on the link model, the random stream, and the send times and sizes.
class link_traffic {
public:
  using duration = link_model::duration;

  /// @pre `link` has passed `check` and its trace is loaded
  link_traffic(link_model link, random_stream stream);

  /// Models sending `bytes` at time `now`, which must not decrease. The delay
  /// is the sum of queueing, transmission and latency. Dropped messages still
  /// consume bandwidth.
  /// @param may_be_lost false exempts it from loss, as for a state transfer
  send_outcome send(duration now, size_t bytes, bool may_be_lost = true);

  /// Like `send`, for a message that also crosses the simulated network. Stores
  /// the result in `message`, whose arrival the network then computes.
  /// @param bytes the full size, even if the network carries less
  void apply_to(transfer& message, duration now, size_t bytes,
                bool may_be_lost = true);

  /// Returns the time until the messages so far have been transmitted.
  duration queueing_delay(duration now) const {
    return std::max(free_at_, now) - now;
  }

  /// Returns the longest delay that any message has had after its transmission.
  duration longest_delay() const noexcept { return longest_delay_; }

  /// Replaces the link model for subsequent messages.
  void change(link_model link) { link_ = std::move(link); }

  /// Saves or restores the dynamic state, excluding the link model.
  void visit_state(state_visitor& visitor);

private:
  /// Queues a message and returns the time until its last byte is transmitted.
  duration leave(duration now, size_t bytes);

  /// Draws the delays that follow the transmission.
  send_outcome draw_outcome(bool may_be_lost);

  duration draw_latency();

  bool draw(double probability);

  link_model link_;
  random_stream stream_;
  /// Time at which the transmit queue becomes empty.
  duration free_at_{0};
  size_t next_in_trace_ = 0;
  /// Not saved, because only the real clock needs it.
  duration longest_delay_{0};
};

/// Returns the random stream of the link from one node to another.
/// @param seed the scenario's seed
random_stream link_stream(uint64_t seed, node_id from, node_id to);

} // namespace caps
