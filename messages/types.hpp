#pragma once

#include "messages/double_bits.hpp"
#include "messages/node_id.hpp"
#include "messages/tensor_payload.hpp"

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/meta/type_name.hpp>

#include <compare>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

// The core actor messages: a node's reports to the evaluator and coordinator,
// and the commands that start and stop a node.

namespace caps {

/// The header of every message between nodes, filled in by
/// `node_context::send`.
struct message_stamp {
  node_id source = no_node;
  /// The sender's local update count at send time.
  int64_t step = 0;
  /// Per-sender sequence number.
  uint64_t sequence = 0;
  /// The parameter version that the message refers to.
  uint64_t version = 0;
};

/// A worker is permanently lost; the servers decide whether the run continues.
struct worker_lost {
  node_id worker = no_node;
  /// The cause of the loss.
  std::string text;
};

/// Cumulative traffic counters between a node and one neighbor.
struct edge_record {
  node_id peer = no_node;
  /// Sent to the neighbor.
  uint64_t bytes_sent = 0;
  uint64_t messages_sent = 0;
  /// Messages from the neighbor that timed out.
  uint64_t missed = 0;
};

/// The value of a column of metrics.csv, such as "train_f1".
struct training_metric {
  std::string name;
  double mean = 0;
};

/// Repeated uses of a Poisson-subsampled Gaussian mechanism with sensitivity 1,
/// which is all that a privacy accountant needs.
struct privacy_event {
  double noise_multiplier = 0;
  double sampling_rate = 1;
  int64_t steps = 0;

  /// Whether a run can have produced it; for events from files and other hosts.
  bool is_valid() const noexcept {
    return noise_multiplier >= 0 && noise_multiplier <= 1e9 && sampling_rate > 0
           && sampling_rate <= 1 && steps >= 0 && steps <= int64_t{1} << 48;
  }

  auto operator<=>(const privacy_event&) const = default;
};

/// A node's model and training metrics, sent to the evaluator at each
/// evaluation and when the node ends. It becomes a row of metrics.csv. Resuming
/// a run uses a `run_snapshot` instead.
struct evaluation_report {
  message_stamp stamp;
  /// The completed epoch, step or interval, or the one in which the node ends.
  /// 0 before the first step; unique among a node's reports.
  int64_t position = 0;
  /// Whether this is the node's last report.
  bool final = false;
  /// Whether the node crashed: counters are valid, but parameters and buffers
  /// are empty.
  bool crashed = false;
  /// Simulated or elapsed nanoseconds since training started.
  int64_t time = 0;
  /// Mean training loss since the last report; NaN when there was no step.
  double train_loss = 0;
  /// Fraction of training samples since the last report that were classified
  /// correctly before their update; NaN for regression.
  double train_accuracy = 0;
  /// Learning rate of the last step; NaN if the node applies no optimizer.
  double learning_rate = 0;
  /// Bytes of all messages sent to other nodes so far.
  uint64_t bytes_sent = 0;
  /// Number of these messages.
  uint64_t messages_sent = 0;
  /// The records of the node's edges, sorted by the neighbor's id.
  std::vector<edge_record> edges;
  tensor_payload weights;
  tensor_payload buffers;
  /// Number of samples that `train_loss` and `train_accuracy` average over.
  int64_t train_samples = 0;
  /// The other columns that the node measures, such as a task's own metrics of
  /// the same samples. They take precedence over the fields above.
  std::vector<training_metric> columns{};
  /// Nanoseconds of gradient computation since the last report.
  int64_t compute_time = 0;
  /// Mini-batches that the node has trained on since then.
  int64_t batches = 0;
  /// The privacy steps on the node's data so far, with its own mechanism first;
  /// empty if it adds no noise.
  std::vector<privacy_event> privacy_events{};
  /// Whether its privacy budget allows no further step. The evaluator then
  /// stops the run early.
  bool is_budget_spent = false;

  /// Whether it has a model, or at least a worker's private tensors: those that
  /// it never shares with other nodes.
  bool has_model() const noexcept {
    return !weights.empty() || !buffers.empty();
  }

  /// Whether the report counts toward `unscored_reports_max` on the real clock,
  /// until an `evaluator_status` confirms that it has been scored.
  bool needs_confirmation() const noexcept { return !final && has_model(); }
};

/// Asks a node for an `evaluation_report`, at a multiple of
/// `evaluation.every`.
struct evaluation_due {
  /// The number of intervals that have passed.
  int64_t position = 0;
};

/// The number of unscored reports at which a node on the real clock waits for
/// the evaluator, or skips evaluations by time.
inline constexpr int64_t unscored_reports_max = 2;

/// Tells a node on the real clock whether the evaluator keeps up.
struct evaluator_status {
  /// Whether the node's oldest unconfirmed report has been scored.
  bool confirms_report = false;
  /// Whether all nodes must suspend training.
  bool must_wait = false;
};

/// The parameters of a peer, sent to the evaluator every `evaluation.rounds`
/// communication rounds. Used only for the consensus distance in rounds.csv.
struct node_report {
  message_stamp stamp;
  /// Simulated or elapsed nanoseconds since training started.
  int64_t time = 0;
  tensor_payload weights;
};

/// How an event affects the summary of a run.
enum class event_severity : uint8_t {
  /// Only logged.
  info,
  /// Listed among the run's warnings.
  warning,
  /// A warning that also marks the run as degraded.
  degraded,
};

/// A line for the run's log.
struct node_event {
  message_stamp stamp;
  /// Simulated or elapsed nanoseconds since training started.
  int64_t time = 0;
  std::string text;
  event_severity severity = event_severity::info;
  /// The node whose silence or absence the line reports, if any. The event
  /// counts as `info` if a fault that the scenario has planned explains it.
  node_id absent = no_node;
};

/// One protocol metric. For example, {"staleness", "2", 3, 118} means that 118
/// gradients of worker 2 had staleness 3.
struct metric_value {
  std::string name;
  /// The subject, such as a node or layer; empty for the reporting node.
  std::string subject;
  /// Histogram bin; 0 for scalar metrics.
  int64_t bin = 0;
  double value = 0;
};

/// A node's protocol metrics since training started.
struct node_metrics {
  message_stamp stamp;
  /// Position of the accompanying report.
  int64_t position = 0;
  /// Simulated or elapsed nanoseconds since training started.
  int64_t time = 0;
  std::vector<metric_value> values;
};

/// A node made its last step; its last report has been sent before.
struct node_finished {
  message_stamp stamp;
};

/// A node has failed and cannot continue.
struct node_failed {
  message_stamp stamp;
  /// An `error_code`.
  uint8_t code = 0;
  /// One line: what happened, at which step, and a hint.
  std::string text;
};

/// A progress heartbeat, sent about 100 times per node and run.
struct progress {
  message_stamp stamp;
  /// The steps that the node has taken since its last such message.
  /// `stamp.step` also advances when a node skips steps, as after an outage.
  int64_t steps = 0;
  /// What the node has sent to other nodes since its last such message.
  uint64_t bytes_sent = 0;
  uint64_t messages_sent = 0;
};

/// Follows a segment of messages on an edge, and comes back to acknowledge it.
/// See `flow_control`. Marks do not count as messages of the node.
struct flow_mark {
  enum class purpose : uint8_t {
    mark,
    acknowledgment,
    /// From a node to itself: send a mark to the node in `path`.
    due,
    /// From a node to itself, while it waits for a full edge.
    reminder,
  };

  /// Only its source is set.
  message_stamp stamp{};
  purpose use = purpose::mark;
  /// The node whose segment it is, and then those that have forwarded the mark.
  std::vector<node_id> path{};
  /// Counts the segments of the edge, from 1.
  int64_t number = 0;
  /// The messages in the sender's last segment.
  int64_t messages = 0;
};

/// A snapshot marker: the node's later reports are not part of this run
/// snapshot. Markers do not count as messages of the node.
struct snapshot_marker {
  message_stamp stamp;
  /// Snapshot number, from 1.
  int64_t number = 0;
};

/// Starts training and the node's clock.
struct start_training {
  /// Nanoseconds since the run started; positive for a run in progress.
  int64_t elapsed = 0;
  /// The step count to restore if the node has lost it.
  int64_t step = 0;
  /// The steps that the node has taken before it lost its process, without
  /// those that it has skipped. Its stream of samples continues after them.
  int64_t taken_steps = 0;
};

/// Ends a node's training, even in the middle of a step. The node then sends
/// its final report.
struct stop_training {
  /// To the coordinator: whether to take a run snapshot first, so that `resume`
  /// can continue at the stop.
  bool takes_snapshot = false;
};

/// Asks a node for its current model, to be saved but not scored. The node
/// sends the coordinator an `evaluation_report` with nothing else in it.
struct model_request {
  /// Whether the run is about to stop. The node then suspends training, and its
  /// final report does not repeat the model.
  bool is_last = false;
};

/// A timer that prompts a protocol to check its deadline. Node-local, but
/// serializable for run snapshots.
struct deadline_tick {};

/// A node's id and actor handle.
struct node_handle {
  node_id id = no_node;
  caf::actor handle;
};

/// Gives a local node the handles of all actors it sends to.
struct peer_table {
  /// The node's out-neighbors, except for on-demand clients.
  std::vector<node_handle> neighbors;
  caf::actor coordinator;
  caf::actor evaluator;
  /// Null unless membership is elastic.
  caf::actor membership{};
  /// Resolves the handles of nodes other than `neighbors`.
  std::function<caf::actor(node_id)> resolve_peer{};
  /// Receives the `transfer`s to other hosts; null to send them directly.
  caf::actor network{};
  /// Receives the last report of a stopped node, to save its model at once. If
  /// it is also the `evaluator`, it confirms the node's reports.
  caf::actor evaluation_queue{};
};

auto inspect(auto& f, message_stamp& stamp) {
  return f(caf::meta::type_name("stamp"), stamp.source, stamp.step,
           stamp.sequence, stamp.version);
}

auto inspect(auto& f, worker_lost& message) {
  return f(caf::meta::type_name("worker_lost"), message.worker, message.text);
}

auto inspect(auto& f, metric_value& message) {
  return f(caf::meta::type_name("metric_value"), message.name, message.subject,
           message.bin, double_bits{message.value});
}

auto inspect(auto& f, node_metrics& message) {
  return f(caf::meta::type_name("node_metrics"), message.stamp,
           message.position, message.time, message.values);
}

auto inspect(auto& f, edge_record& message) {
  return f(caf::meta::type_name("edge_record"), message.peer,
           message.bytes_sent, message.messages_sent, message.missed);
}

auto inspect(auto& f, node_report& message) {
  return f(caf::meta::type_name("node_report"), message.stamp, message.time,
           message.weights);
}

auto inspect(auto& f, node_event& message) {
  return f(caf::meta::type_name("node_event"), message.stamp, message.time,
           message.text, message.severity, message.absent);
}

auto inspect(auto& f, training_metric& message) {
  return f(caf::meta::type_name("training_metric"), message.name,
           double_bits{message.mean});
}

auto inspect(auto& f, privacy_event& message) {
  return f(caf::meta::type_name("privacy_event"),
           double_bits{message.noise_multiplier},
           double_bits{message.sampling_rate}, message.steps);
}

auto inspect(auto& f, evaluation_report& report) {
  return f(caf::meta::type_name("evaluation_report"), report.stamp,
           report.position, report.final, report.crashed, report.time,
           double_bits{report.train_loss}, double_bits{report.train_accuracy},
           double_bits{report.learning_rate}, report.bytes_sent,
           report.messages_sent, report.edges, report.weights, report.buffers,
           report.train_samples, report.columns, report.compute_time,
           report.batches, report.privacy_events, report.is_budget_spent);
}

auto inspect(auto& f, evaluation_due& message) {
  return f(caf::meta::type_name("evaluation_due"), message.position);
}

auto inspect(auto& f, evaluator_status& message) {
  return f(caf::meta::type_name("evaluator_status"), message.confirms_report,
           message.must_wait);
}

auto inspect(auto& f, node_finished& message) {
  return f(caf::meta::type_name("node_finished"), message.stamp);
}

auto inspect(auto& f, node_failed& message) {
  return f(caf::meta::type_name("node_failed"), message.stamp, message.code,
           message.text);
}

auto inspect(auto& f, progress& message) {
  return f(caf::meta::type_name("progress"), message.stamp, message.steps,
           message.bytes_sent, message.messages_sent);
}

auto inspect(auto& f, flow_mark& message) {
  return f(caf::meta::type_name("flow_mark"), message.stamp, message.use,
           message.path, message.number, message.messages);
}

auto inspect(auto& f, snapshot_marker& message) {
  return f(caf::meta::type_name("snapshot_marker"), message.stamp,
           message.number);
}

auto inspect(auto& f, start_training& message) {
  return f(caf::meta::type_name("start_training"), message.elapsed,
           message.step, message.taken_steps);
}

auto inspect(auto& f, stop_training& message) {
  return f(caf::meta::type_name("stop_training"), message.takes_snapshot);
}

auto inspect(auto& f, model_request& message) {
  return f(caf::meta::type_name("model_request"), message.is_last);
}

auto inspect(auto& f, deadline_tick&) {
  return f(caf::meta::type_name("deadline_tick"));
}

} // namespace caps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(caps::peer_table)
