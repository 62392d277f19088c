#pragma once

#include "actors/observation/metric_set.hpp"
#include "actors/observation/progress_unit.hpp"
#include "messages/base/errors.hpp"
#include "messages/run_control.hpp"
#include "messages/types.hpp"
#include "messages/work_report.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

// The progress reports and results that a `run_observer` receives. The
// per-message events of a recording are in event_sink.hpp.

namespace caps {

/// A node's metrics at an evaluation or at the end of its training: a line of
/// metrics.csv. metric_columns.hpp declares its columns.
struct metrics_row {
  node_id node = no_node;
  /// The number of the epoch, step, round or time interval (the run's
  /// `progress_unit`). Starts at 1, or at 0 with `evaluation.at_start`; unique
  /// among a node's rows.
  int64_t position = 0;
  int64_t step = 0;
  /// Simulated or elapsed time in seconds.
  double time = 0;
  metric_set train;
  metric_set validation;
  metric_set test;
  /// Mean distance of the live nodes' parameters from their average; empty if
  /// no node reached the position.
  std::optional<double> consensus_distance;
  /// Test metrics of the averaged model; empty if disabled.
  metric_set mean_model;
  /// Learning rate of the last step; empty if the node applies no optimizer.
  std::optional<double> learning_rate;
  uint64_t bytes_sent = 0;
  uint64_t messages_sent = 0;
  /// Whether the node crashed here and lost its parameters.
  bool crashed = false;
  /// Number of samples that `train` averages over; 0 in results of versions
  /// that did not record it.
  int64_t train_samples = 0;
  /// The time of the gradient computations and the mini-batches since the
  /// node's last row. These two are not in metrics.csv.
  std::chrono::nanoseconds compute_time{0};
  int64_t batches = 0;
  /// The columns without a member of their own, by name.
  metric_set others{};

  /// Whether the row has validation or test metrics.
  bool is_scored() const { return !validation.empty() || !test.empty(); }
};

/// One edge in one direction at an evaluation: a line of edges.csv.
struct edge_row {
  int64_t position = 0;
  node_id from = no_node;
  node_id to = no_node;
  /// Distance between the endpoints' parameters; empty if either is a worker or
  /// has crashed.
  std::optional<double> distance;
  uint64_t bytes_sent = 0;
  uint64_t messages_sent = 0;
  /// Messages on this edge that timed out.
  uint64_t missed = 0;
};

/// All nodes after one round: a line of rounds.csv.
struct round_row {
  int64_t step = 0;
  /// Simulated or elapsed seconds when the last node completed the round.
  double time = 0;
  double consensus_distance = 0;
};

/// A membership view, the numbered list of live nodes: a line of views.csv.
struct view_row {
  int64_t number = 0;
  /// When the view was committed and when its first cause was detected, since
  /// training started.
  std::chrono::nanoseconds time{0};
  std::chrono::nanoseconds caused{0};
  /// The step at which the view takes effect; -1 for immediately.
  int64_t from_step = -1;
  std::vector<node_id> live_nodes;
  /// One-line reason for the view change.
  std::string cause;
  /// When the first cause occurred; for a failure, the last time the node was
  /// known to be alive.
  std::chrono::nanoseconds happened{0};
  /// Whether a failure that the scenario has not planned is among the causes.
  bool after_failure = false;
};

/// A node's cumulative outgoing traffic.
struct traffic_counters {
  uint64_t bytes = 0;
  uint64_t messages = 0;
  std::vector<edge_record> edges;
};

/// How a run ended.
struct run_end {
  exit_code code = exit_code::success;
  /// One line for the user; empty on success.
  std::string text;
  /// Whether the result is in doubt, for example because a node was lost or the
  /// peers failed to agree. It does not change `code`.
  bool degraded = false;
  /// One line each.
  std::vector<std::string> warnings{};
  /// The nodes that were lost or have left, ascending. No final metric of the
  /// run includes them.
  std::vector<node_id> excluded_nodes{};
  /// Whether the cause is that a protocol's state does not fit the options that
  /// a fork has set.
  bool has_refused_change = false;
};

/// The `status` of a run in summary.json.
constexpr const char* run_status(exit_code code, bool degraded = false) {
  switch (code) {
    case exit_code::success:
      return degraded ? "degraded" : "ok";
    case exit_code::diverged:
      return "diverged";
    case exit_code::interrupted:
      return "interrupted";
    default:
      return "failed";
  }
}

/// Training has begun.
struct run_started {};

/// The run resumes from a snapshot; all earlier events replayed the original
/// run.
struct run_resumed {};

/// A node has reached `step`. It may have skipped steps on the way, as after an
/// outage or a late join, so use `steps_taken` to count its work.
struct step_progress {
  node_id node = no_node;
  int64_t step = 0;
};

/// A training node has taken `count` more steps.
struct steps_taken {
  node_id node = no_node;
  int64_t count = 0;
  /// The step at which the node began to train; above 0 for a late joiner.
  int64_t first_step = 0;
};

/// A node's traffic up to its last progress message, at the end of a run with
/// several processes. It exceeds that of the node's last row if its process was
/// killed between two evaluations.
struct traffic_sent {
  node_id node = no_node;
  uint64_t bytes = 0;
  uint64_t messages = 0;
};

/// A node will make no more steps: it has made its last, failed, crashed or was
/// lost.
struct node_done {
  node_id node = no_node;
};

/// A node crashed or lost its process, and the run continues without it.
struct node_loss {
  /// `stamp.step` is the node's last known step.
  node_event report;
};

/// A node failed, which ends the run.
struct node_failure {
  /// `stamp.step` is the node's last known step.
  node_event report;
};

/// A node's model has been evaluated; this is unrelated to run snapshots. Not
/// replayed on resume.
struct snapshot_evaluated {
  evaluation_report report;
  /// Lacks the cross-node columns. The complete row follows as its own event
  /// once the other nodes have reported.
  metrics_row row;
};

/// A node's last model, ahead of pending evaluations, so that it can be saved.
/// The same model follows as an `evaluation_report`, unless one of those
/// evaluations stops the run early.
struct last_model {
  evaluation_report report;
};

/// A node's model at a run snapshot, or at its last evaluation. The newest one
/// is saved if the run ends without that node's last model.
struct interim_model {
  evaluation_report report;
};

/// The time for which training was suspended until the evaluator had caught up;
/// at most one per run.
struct evaluation_wait {
  std::chrono::nanoseconds time{0};
};

/// The best value of the metric that [stopping] monitors.
struct best_evaluation {
  /// In metrics.csv, such as "val_loss".
  std::string column;
  double value = 0;
  int64_t position = 0;
  int64_t step = 0;
};

/// The outcome of [stopping] or of a callback's request to stop; at most one
/// per run.
struct stopping_report {
  /// "patience", "target" (the metric has reached `stopping.target`), "epsilon"
  /// (a privacy budget is spent) or "callback"; empty if the run went on to its
  /// end.
  std::string reason;
  /// With a reason: the evaluation whose models are the results of the run.
  /// Its driver must now stop the nodes.
  int64_t position = 0;
  int64_t step = 0;
  std::optional<best_evaluation> best;
};

/// A node's privacy steps so far, also after the results of the run are final.
struct privacy_spent {
  node_id node = no_node;
  /// The noised steps on the node's data so far. See
  /// `evaluation_report::privacy_events`.
  std::vector<privacy_event> events;
  /// Whether the node takes no more.
  bool is_final = false;
};

auto inspect(auto& f, privacy_spent& x) {
  return f(x.node, x.events, x.is_final);
}

/// Anything that a run reports to its observer; `run_end` comes last. The
/// evaluation reports of several parameter servers are merged and attributed to
/// the first server.
using run_event
  = std::variant<run_started, run_resumed, step_progress, steps_taken,
                 traffic_sent, node_done, node_loss, node_failure, node_event,
                 node_metrics, evaluation_report, snapshot_evaluated,
                 metrics_row, edge_row, round_row, view_row, link_report,
                 stopping_report, privacy_spent, last_model, interim_model,
                 evaluation_wait, work_report, run_end>;

} // namespace caps
