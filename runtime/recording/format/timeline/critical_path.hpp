#pragma once

#include "runtime/recording/format/timeline/event_index.hpp"
#include "runtime/recording/format/timeline/recorded_network.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// What a node does during a period.
enum class node_activity : uint8_t {
  /// Neither computing nor known to be waiting: not started, finished, or not
  /// sampled for the next round.
  idle,
  /// Computing a gradient.
  computing,
  /// As a `timeline_span`, a whole wait. As a part of a wait, waiting for the
  /// work of another node.
  waiting,
  /// Crashed, stopped or lost with its process.
  down,
  /// Part of a wait: a message is being transmitted, queued or retransmitted.
  transfer,
  /// Part of a wait: a message is crossing the latency of its route.
  latency,
  /// Part of a wait: a timer is running, such as the timeout for a lost
  /// message.
  timer,
  /// A federated client is offline according to its availability trace. No
  /// `timeline_span` has this activity; it replaces a part of one.
  offline,
};

/// A period with one activity. Nodes and events are indices, as in
/// `event_index`.
struct activity_part {
  /// Simulated or elapsed time in nanoseconds.
  int64_t begin = 0;
  int64_t end = 0;
  node_activity activity = node_activity::waiting;
  /// The node whose work or timer is awaited, or the sender of the message; -1
  /// if there is none.
  int32_t node = -1;
  /// For `transfer` and `latency`, the arrival of the message; `no_event` if
  /// the wait is not for a particular message.
  uint32_t arrival = indexed_event::no_event;
};

/// Explains why a node waited. Takes the event that ended the wait and follows
/// its causes backward (the critical path), through the messages, computations
/// and timers of all nodes. The time breakdown, the debugger and the viewer all
/// classify waits with it.
class critical_path {
public:
  /// Loads the run's network. `events` must outlive this object.
  critical_path(recording_file& file, const event_index& events);

  /// Returns the parts of the time from `since` (in nanoseconds) until `event`,
  /// in order. None has zero length.
  std::vector<activity_part> explain(uint32_t event, int64_t since) const;

  /// See `read_networks`. If there are none, latency counts as transfer.
  std::span<recorded_network> networks() const noexcept { return networks_; }

  /// Why the network could not be loaded; empty if it could.
  const std::string& problem() const noexcept { return problem_; }

private:
  /// The chain of causes from the start of the run to an event.
  struct path_summary {
    /// The time of its messages and full edges in nanoseconds.
    int64_t message_time = 0;
    /// Its longest computation. A later one of the same node replaces it, so
    /// that a straggler can recover.
    uint32_t slowest = indexed_event::no_event;
  };

  void blame_straggler(uint32_t event, int64_t since,
                       std::vector<activity_part>& parts) const;
  path_summary summary_of(uint32_t event) const;
  int64_t compute_time(uint32_t event) const;
  uint32_t cause_of(uint32_t event) const;
  uint32_t previous_of_node(uint32_t event) const;
  activity_part local_part(uint32_t event, int64_t begin) const;
  void add_message(uint32_t arrival, int64_t begin,
                   std::vector<activity_part>& reversed) const;

  const event_index& events_;
  /// Mutable because a network caches its routes.
  mutable std::vector<recorded_network> networks_;
  /// By event; extended on demand.
  mutable std::vector<path_summary> summaries_;
  std::string problem_;
  bool is_simulated_;
  bool has_deadline_;
};

} // namespace caps
