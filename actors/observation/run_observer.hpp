#pragma once

#include "messages/run_control.hpp"
#include "messages/types.hpp"
#include "models/base/errors.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Loss and accuracy on a set of samples. The accuracy is empty for regression;
/// both are empty for an empty set.
struct quality {
  std::optional<double> loss;
  std::optional<double> accuracy;
};

/// A node's metrics at the end of an epoch or of its training: a line of
/// metrics.csv.
struct metrics_row {
  node_id node = no_node;
  /// Starts at 1; unique among a node's rows.
  int64_t epoch = 0;
  int64_t step = 0;
  /// Simulated or elapsed time in seconds.
  double time = 0;
  quality train;
  quality validation;
  quality test;
  /// Mean distance of the live nodes' parameters from their average; empty if
  /// no node completed the epoch.
  std::optional<double> consensus_distance;
  /// Test accuracy of the average model; empty if disabled.
  std::optional<double> mean_model_accuracy;
  /// Learning rate of the last step; empty if the node applies no optimizer.
  std::optional<double> learning_rate;
  uint64_t bytes_sent = 0;
  uint64_t messages_sent = 0;
  /// Whether the node crashed here and lost its parameters.
  bool crashed = false;
  /// Number of samples that `train` averages over; 0 in results of versions
  /// that did not record it.
  int64_t train_samples = 0;
};

/// One edge in one direction at the end of one epoch: a line of edges.csv.
struct edge_row {
  int64_t epoch = 0;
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

/// A membership view: a line of views.csv.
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
  /// Members that join or rejoin in this view.
  std::vector<node_id> begun{};
  /// The state donor of each joining node.
  std::map<node_id, node_id> donors{};
  /// When the first cause occurred; for a failure, the last time the node was
  /// known to be alive.
  std::chrono::nanoseconds happened{0};
  /// Whether a failure is among the causes, not only planned joins and leaves.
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
  /// Whether a node was lost or given up, or the peers failed to agree.
  bool degraded = false;
  /// One line each.
  std::vector<std::string> warnings{};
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

/// Receives the progress and results of a run, for output files, the progress
/// bar and tests. The coordinator and the evaluator may call it from different
/// threads.
class run_observer {
public:
  virtual ~run_observer() = default;

  /// Training has begun.
  virtual void on_start() {}

  /// The run resumes from a snapshot; all earlier callbacks replayed the
  /// original run.
  virtual void on_resumed() {}

  /// This process became the head `since_start` into the run; all earlier
  /// callbacks replayed the previous head's reports.
  virtual void on_taken_over(std::chrono::nanoseconds /*since_start*/) {}

  /// A node has made `step` steps.
  virtual void on_progress(node_id, int64_t /*step*/) {}

  /// A node will make no more steps: it has made its last, failed, crashed or
  /// was lost.
  virtual void on_finished(node_id) {}

  virtual void on_row(const metrics_row&) {}

  virtual void on_edge(const edge_row&) {}

  virtual void on_round(const round_row&) {}

  /// Epochs and rounds up to these are complete, except for late reports.
  virtual void on_closed(int64_t /*epoch*/, int64_t /*round*/) {}

  /// A node's traffic counters were reset; the argument holds the previous
  /// totals.
  virtual void on_forgotten(node_id, const traffic_counters&) {}

  /// A new membership view is committed.
  virtual void on_view(const view_row&) {}

  /// Cumulative traffic statistics of some inter-process edges.
  virtual void on_links(const link_report&) {}

  /// A node wrote a log line.
  virtual void on_event(const node_event&) {}

  /// A node crashed or lost its process, and the run continues without it.
  /// `stamp.step` is its last known step.
  virtual void on_lost(const node_event&) {}

  /// A node failed, which ends the run. `stamp.step` is its last known step.
  virtual void on_failed(const node_event&) {}

  /// A node's protocol metrics up to the end of an epoch.
  virtual void on_metrics(const node_metrics&) {}

  /// A node's snapshot at the end of an epoch or (`final`) of training.
  /// Parameter server shards are merged and attributed to the first server.
  virtual void on_snapshot(const node_snapshot&) {}

  /// A snapshot has been evaluated. The row lacks the cross-node columns;
  /// `on_row` follows once the other nodes have reported. Not replayed on
  /// resume.
  virtual void on_measured(const node_snapshot&, const metrics_row&) {}

  /// The last callback; all rows and snapshots have been delivered.
  virtual void on_end(const run_end&) {}
};

} // namespace caps
