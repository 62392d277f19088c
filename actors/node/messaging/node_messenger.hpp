#pragma once

#include "actors/compute/device_timeline.hpp"
#include "actors/node/messaging/flow_control.hpp"
#include "actors/node/messaging/outbox.hpp"
#include "actors/node/model/training_state.hpp"
#include "actors/node/node_config.hpp"
#include "actors/node/node_status.hpp"
#include "actors/node/reports/event_tracer.hpp"
#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"

#include <caf/fwd.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace caps {

struct payload_sizes;

/// Sends a node's messages and sets its timers. Each message gets a stamp
/// (sender, step and sequence number), is counted and traced for the recording,
/// and then goes to the `outbox`.
///
/// If the simulated device is still busy with earlier work, such as an
/// optimizer step, a protocol's message waits in a queue until that work is
/// done. See `device_timeline`.
class node_messenger {
public:
  using duration = std::chrono::nanoseconds;

  /// The referenced objects must outlive this one.
  node_messenger(caf::scheduled_actor& self,
                 const node_environment& environment, const node_config& config,
                 const training_state& training, event_tracer& events,
                 node_status& status, device_timeline& device);

  /// Opens the links to the out-neighbors.
  void open(const peer_table& peers);

  /// Adds the missing links to `receivers`.
  void add_links(const std::vector<node_id>& receivers);

  outbox& links() noexcept { return outbox_; }
  const outbox& links() const noexcept { return outbox_; }

  flow_control& flow() noexcept { return flow_; }

  /// Sends a message to all out-neighbors; see `outbox::broadcast_control`.
  void broadcast_control(const caf::message& content);

  /// Sets the `event_tracer::time` at which the run started, from which `now`
  /// counts even at a node that starts late.
  void set_start(duration time) { started_ = time; }

  /// Skips to the sequence numbers of a membership view (a numbered list of
  /// live nodes), from which a receiver can tell the view that a message was
  /// sent in. View n starts at n * `view_tracker::sequences_per_view`.
  void enter_view(int64_t number);

  /// The sequence number of the last stamp.
  uint64_t sequence() const noexcept { return sequence_; }

  /// Sends a message to this node after `delay`, without tracing it.
  void send_after(duration delay, caf::message content);

  /// Sends the oldest queued messages if they are due. A `deadline_tick` does
  /// not say who set the timer, so call this for every tick.
  /// @returns false if none was due, which means that the tick is the
  ///   protocol's
  bool send_due();

  /// Whether a queued message is due by the clock, outside of an event.
  bool has_due_message() const;

  /// Sends all queued messages now, because the node handles no further timers.
  void send_queued();

  /// Returns the time from the last event until all queued messages are due.
  duration queue_time() const {
    return queue_.empty() ? duration{0} : queue_.back().due - now();
  }

  /// Discards the queued messages, as a crash does.
  void drop_queued() noexcept { queue_.clear(); }

  /// Saves or restores the counters, the start time, the links and the queue.
  void visit_state(state_visitor& visitor);

  /// Returns the stamp for the node's next message or report.
  message_stamp next_stamp();

  /// Sends this node's state to a joining node, bypassing the queue.
  void send_transfer(node_id to, state_transfer content);

  // -- see node_context -------------------------------------------------------

  void send(node_id to, protocol_message content);
  std::optional<double> growth_of_average(const std::string& handler,
                                          int64_t numel);
  size_t bytes_of(node_id to, protocol_message content);
  duration send_delay();
  void set_timer(duration delay);
  duration now() const { return events_.time() - started_; }
  caf::actor_system& system() noexcept;

private:
  /// A stamped message that waits for the device.
  struct queued_message {
    duration due{0};
    node_id to = no_node;
    protocol_message content{};

    friend auto inspect(auto& f, queued_message& x) {
      return f(x.due, x.to, x.content);
    }
  };

  /// Counts and traces a stamped message, and hands it to its link.
  template <class Message>
  void transmit(node_id to, Message content);

  /// Whether a message belongs to a condensed ring, and so crosses no link.
  bool is_condensed(const protocol_message& content) const;

  /// Like `transmit`, for a message that `is_condensed`.
  void transmit_condensed(node_id to, protocol_message content);

  /// Records the digest of a message's content, if events are traced.
  template <class Message>
  void digest(Message& content);

  /// With [target], returns the sizes of a message's tensors for both models.
  template <class Message>
  payload_sizes project(node_id to, Message& content);

  /// Transmits and removes the queued messages that are due by `time`.
  void send_until(duration time);

  caf::scheduled_actor& self_;
  const node_environment& environment_;
  const node_config& config_;
  const training_state& training_;
  event_tracer& events_;
  node_status& status_;
  device_timeline& device_;
  outbox outbox_;
  flow_control flow_;
  /// The model size from which the limits in message_limits.hpp follow. Unset
  /// for a launched program, whose messages never leave the process and have no
  /// limit.
  std::optional<size_t> vector_bytes_;
  /// The queued messages, sorted by `due`. Messages that are due at the same
  /// time share a timer.
  std::vector<queued_message> queue_;
  uint64_t sequence_ = 0;
  /// Clock time at which the node started.
  duration started_{0};
};

} // namespace caps
