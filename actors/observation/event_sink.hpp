#pragma once

#include "actors/observation/run_snapshot.hpp"
#include "messages/types.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/message.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The tracing interface between nodes and the recorder or replay driver. An
// event is one message, timer or gradient result handled by one node.

namespace caps {

/// The digest of an immutable memory block.
struct cached_digest {
  const void* data = nullptr;
  size_t size = 0;
  uint64_t value = 0;
};

/// The source of an event: a message from another node, or the node's own
/// computation or timer.
struct event_origin {
  /// The message type, such as "parameters", or an `event_kind` constant. Has
  /// static lifetime.
  std::string_view kind{};
  /// The message's stamp. For a computation or timer: the node and its step at
  /// the start, with `sequence` counted per kind.
  message_stamp stamp{};
  /// Whether the sender set the parameter version explicitly.
  bool versioned = false;
  /// Serialized size.
  uint64_t bytes = 0;
  /// Digest of the content without its stamp; for a timer, of its type name.
  uint64_t digest = 0;
  /// Sequence number of the causing event; 0 for none.
  int64_t cause = 0;
  /// Clock time of the causing event, in nanoseconds.
  int64_t sent = 0;
  /// Digests of the tensors in the message.
  std::vector<cached_digest> pieces{};
  /// The last run snapshot for which the sender had saved its state.
  int64_t states = 0;
};

/// A process-local message with its origin, used in traced runs.
struct observed_message {
  caf::message content;
  event_origin origin;
};

/// An event that a node is about to handle.
struct event_begin {
  node_id node = no_node;
  const event_origin& origin;
  /// The message from a neighbor or the membership actor; empty for other
  /// events.
  const caf::message& content;
  /// Clock time in nanoseconds.
  int64_t time = 0;
  /// Updates made at the node so far.
  int64_t node_step = 0;
};

/// The sequence number and time assigned to an event.
struct event_ticket {
  int64_t sequence = 0;
  /// Clock time in nanoseconds; the node sees this time throughout the event.
  /// In a simulation, it counts from the start of the run.
  int64_t time = 0;
  /// Number of run snapshots that precede the event. If it has increased, the
  /// node first saves its state (`save_node`).
  int64_t states = 0;
};

/// How often nodes record their parameters and buffers between the start and
/// end of a run.
struct snapshot_frequency {
  /// Epochs, steps or rounds (the run's `progress_unit`) between snapshots; 0
  /// for none.
  int64_t every = 1;
  /// Time between snapshots, in place of `every`; 0 if they follow the
  /// progress. A node takes each at the end of its next step.
  std::chrono::nanoseconds time{0};
  /// Whether the user asked for this interval, so that only the size budget may
  /// skip parameter snapshots and run snapshots.
  bool is_required = false;

  /// Returns the fewest updates of a node between two of its parameter
  /// snapshots. By default, a few steps are replayed instead of stored.
  int64_t steps_min() const noexcept { return is_required ? 0 : 10; }
};

/// The occasion of a `parameter_snapshot`.
enum class snapshot_reason : uint8_t {
  /// Before the node trains.
  start,
  /// At the recording's snapshot frequency, even if that is not in epochs.
  epoch,
  /// With the node's final report.
  end,
};

/// A node's parameters and buffers, for the recording.
struct parameter_snapshot {
  snapshot_reason reason = snapshot_reason::epoch;
  /// The epochs, steps or rounds that the node has completed.
  int64_t position = 0;
  /// Index of a periodic snapshot, from 1; 0 at the start and end.
  int64_t round = 0;
  tensor_payload weights;
  tensor_payload buffers;
};

/// The outcome of an event.
struct event_end {
  event_ticket ticket;
  node_id node = no_node;
  const event_origin& origin;
  /// The message from a neighbor or the membership actor; empty for other
  /// events.
  const caf::message& content;
  /// Updates made at the node so far.
  int64_t node_step = 0;
  /// The node's updates since the version that the message refers to; 0 if the
  /// sender was ahead.
  std::optional<int64_t> staleness{};
  /// Loss of the batch that was computed here or came with the message.
  std::optional<double> loss{};
  /// Norm and digest of the gradient that was computed.
  std::optional<double> norm{};
  std::optional<uint64_t> digest{};
  /// Digest of the parameters, if they were replaced.
  std::optional<uint64_t> state{};
  /// Set when a snapshot is due.
  std::optional<parameter_snapshot> snapshot{};
};

/// `saved_node::view` of a node that is offline, finished or not started.
inline constexpr int64_t inactive_view = -1;

struct tensor_file;

/// A node's contribution to a run snapshot on the real clock.
struct saved_node {
  node_id id = no_node;
  /// Number of the snapshot.
  int64_t number = 0;
  /// False during a view change or a fault; the other fields are then unset.
  bool is_settled = true;
  /// The node's fields; valid only during `event_sink::save_node`.
  const tensor_file* state = nullptr;
  /// Whether a gradient computation is pending.
  bool computes = false;
  /// The membership view in which the node trains.
  int64_t view = inactive_view;
  /// The nodes whose messages it accepts.
  std::vector<node_id> senders{};
};

/// When a run takes run snapshots.
enum class run_snapshot_times : uint8_t {
  never,
  /// Only when it is interrupted.
  at_stop,
  /// Also while it trains.
  regularly,
};

/// Receives every event that nodes handle; implemented by the recorder and by
/// replay. On the real clock, nodes call it concurrently, but the events of one
/// node never overlap.
class event_sink {
public:
  virtual ~event_sink() = default;

  virtual event_ticket begin(const event_begin& event) = 0;

  virtual void end(const event_end& event) = 0;

  /// Receives a log line written during an event. `failure` means that the node
  /// cannot continue.
  virtual void note(node_id, const event_ticket&, bool /*failure*/,
                    const std::string& /*text*/) {}

  /// Returns how often nodes provide snapshots; empty disables all, including
  /// those at the start and end.
  virtual std::optional<snapshot_frequency> snapshots() const { return {}; }

  virtual run_snapshot_times run_snapshots() const {
    return run_snapshot_times::never;
  }

  /// Whether the nodes' progress makes a run snapshot due. On the virtual
  /// clock, it is taken once all events at the current time are handled.
  virtual bool wants_run_snapshot() const { return false; }

  /// Receives a snapshot of the run after the last event.
  /// NOLINTNEXTLINE(performance-unnecessary-value-param): sink argument.
  virtual void add_run_snapshot(run_snapshot /*snapshot*/) {}

  /// Called instead of `add_run_snapshot` if a snapshot was taken but is not
  /// stored here.
  /// @param bytes its size; 0 if it was abandoned
  virtual void count_run_snapshot(size_t /*bytes*/) {}

  /// Receives a node's state, from before the event whose ticket requested it
  /// or when a marker reaches the node.
  /// NOLINTNEXTLINE(performance-unnecessary-value-param): sink argument.
  virtual void save_node(saved_node /*saved*/) {}

  /// Returns the number of the latest run snapshot that has begun on the real
  /// clock; the next event will ask its node to save itself for it.
  virtual int64_t latest_snapshot() const { return 0; }

  /// Whether some nodes run in other processes. A run snapshot then waits for a
  /// marker or for `node_finished` on each edge.
  virtual bool has_remote_nodes() const { return false; }

  /// Receives a message that has reached `to` after its end, and so causes no
  /// event. It may still belong to a run snapshot.
  virtual void discard(node_id /*to*/, const observed_message&) {}

  /// Called when `to` learns that `from` has ended, after all other messages on
  /// that edge.
  virtual void end_edge(node_id /*from*/, node_id /*to*/) {}

  /// Called when `to` receives the marker of run snapshot `number` from `from`,
  /// after all messages on that edge from before that snapshot.
  virtual void drain_edge(node_id /*from*/, node_id /*to*/,
                          int64_t /*number*/) {}

  /// Whether the events come from a recording instead of the links and clock.
  virtual bool is_replaying() const { return false; }

  /// Intercepts a message or timer for `to`. Returns true to take over its
  /// delivery from the links and the clock, as a replay does to repeat the
  /// recorded order.
  /// @param delay the timer's delay; 0 for a message
  virtual bool take(node_id /*to*/, const observed_message&,
                    std::chrono::nanoseconds /*delay*/) {
    return false;
  }
};

/// Returns a message's kind: the label of a `protocol_message`, and otherwise
/// its C++ type name without namespaces.
std::string_view message_kind(const caf::type_erased_tuple& content);

/// Whether a protocol may give a message this name: it consists of letters,
/// digits and underscores, and is not an `event_kind`.
bool is_message_name(std::string_view name);

namespace event_kind {

inline constexpr std::string_view start = "start";
inline constexpr std::string_view stop = "stop";
inline constexpr std::string_view crash = "crash";
/// A report for an evaluation by time; `stamp.sequence` is its position.
inline constexpr std::string_view evaluation = "evaluation_due";
/// The node waits for its edge to the node `stamp.sequence`, until its next
/// `gradient_ready` or `timer`.
inline constexpr std::string_view edge_full = "edge_full";
/// A slow transfer postpones the timeouts for node `stamp.sequence`; see
/// `transfer_watch`.
inline constexpr std::string_view transfer_progress = "transfer_progress";
/// The node crashes but may restart, whereas `crash` is permanent.
inline constexpr std::string_view down = "down";
inline constexpr std::string_view proposal = "proposal";
inline constexpr std::string_view view = "view";
/// Stands for a process's events before a run snapshot if its recording part is
/// lost.
inline constexpr std::string_view gap = "gap";

/// Whether `kind` is a membership message, whose content recordings store.
constexpr bool is_membership_event(std::string_view kind) {
  return kind == proposal || kind == view;
}
inline constexpr std::string_view gradient_ready = "gradient_ready";
inline constexpr std::string_view timer = "timer";

} // namespace event_kind

} // namespace caps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::observed_message)
