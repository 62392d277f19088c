#pragma once

#include "actors/compute/compute_pool.hpp"
#include "actors/evaluation/result_models.hpp"
#include "actors/evaluation/stopping_rule.hpp"
#include "actors/node/node_context.hpp"
#include "actors/observation/barrier_aligner.hpp"
#include "actors/observation/run_observer.hpp"
#include "messages/actors.hpp"
#include "models/data/dataset.hpp"
#include "models/tensor/state.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/task.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <exception>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Returns all results of an evaluation by name.
metric_set to_metric_set(const evaluation& x);

struct evaluator_state;

struct evaluator_config {
  std::shared_ptr<const task> model;
  at::TensorOptions options;
  result_models result;
  /// Samples per job of the pool.
  int64_t chunk = evaluation_batch_size;
  /// The k of top-k accuracy.
  int64_t top = 1;
  /// Whether to also evaluate the average of all nodes' models.
  bool mean_model = true;
  /// Whether the nodes also report position 0.
  bool at_start = false;
  stopping_config stopping;
  /// See `run_settings::finish_requested`; may be null.
  const std::atomic<bool>* finish_requested = nullptr;
  /// Number of nodes in the run.
  node_id nodes = 0;
  /// By ascending id; empty in a decentralized run.
  std::vector<server_shard> servers;
  /// Whether the workers idle between requests. Only workers and edges with
  /// activity then get rows.
  bool has_idle_nodes = false;
  /// Whether nodes may restart with their traffic counters reset.
  bool tracks_counter_resets = false;
  /// Outlive the evaluator.
  compute_pool* pool = nullptr;
  run_observer* observer = nullptr;
  /// Receives `node_failed` if an evaluation throws. It is spawned later than
  /// the evaluator.
  std::shared_future<caf::actor_addr> coordinator{};
  /// Called with the evaluator's state at the cut of a run snapshot.
  std::function<void(evaluator_state&)> save_state{};
  /// State to resume from; null for a new run.
  std::shared_ptr<const evaluator_state> from{};
};

struct evaluator_state {
  static inline const char* name = "evaluator";

  evaluator_config config;
  /// Buffers reports while the markers of a run snapshot are being aligned.
  barrier_aligner gate;

  /// A node's flat parameters and buffers.
  struct vectors {
    tensor_payload weights;
    tensor_payload buffers;
  };

  /// The reports received so far for one evaluation, by node.
  struct position_record {
    std::map<node_id, metrics_row> rows;
    std::map<node_id, vectors> parameters;
    std::map<node_id, std::vector<edge_record>> edges;
  };

  /// A node that has sent its final report.
  struct ended_node {
    /// Position of the final report.
    int64_t position = 0;
    /// Final model; empty if the node crashed or left.
    std::optional<vectors> last;
    std::vector<edge_record> edges;
  };

  /// The reports received so far for one communication round.
  struct round_record {
    int64_t time = 0;
    /// Parameters by node; buffers are empty.
    std::map<node_id, vectors> nodes;
  };

  /// Rounds that some nodes have not reached yet, by step.
  std::map<int64_t, round_record> rounds;

  /// Positions that some nodes have not reached yet.
  std::map<int64_t, position_record> open;

  /// Positions that some parameter servers have not reached yet.
  std::map<int64_t, std::map<node_id, node_snapshot>> parts;

  /// If the workers hold the result: the servers' latest model while its row
  /// waits for theirs, and the final reports of workers that wait for that
  /// model.
  node_snapshot server_model;
  std::map<node_id, node_snapshot> awaiting_server;

  /// With [stopping]: each worker's latest personal model, and its scores.
  std::map<node_id, snapshot_evaluated> personal_models;

  /// Finished nodes (decentralized runs only).
  std::map<node_id, ended_node> ended;

  /// The last position reported by each peer or holder of a personal model,
  /// and the number of live peers at each such position.
  std::map<int64_t, int64_t> reported;
  std::map<int64_t, int64_t> live_count_by_position;

  /// The offline nodes, and the last position and round of peers that were
  /// closed. Further reports up to these are late.
  std::set<node_id> offline;
  int64_t closed_position = 0;
  int64_t closed_round = -1;

  /// Whether the run is over and all results are reported.
  bool flushed = false;

  stopping_rule rule;
  /// The position at which the run was stopped early. Later models are ignored.
  std::optional<int64_t> stopped_at;
  /// The first position at which a node's privacy budget was spent.
  std::optional<int64_t> budget_spent_at;

  /// Each node's latest traffic counters, and its totals before the last
  /// counter reset, which are added to all later reports.
  std::map<node_id, traffic_counters> last_sent;
  std::map<node_id, traffic_counters> sent_before_reset;

  /// With parameter servers: the latest edge counters of each node.
  std::map<node_id, std::vector<edge_record>> edge_counters;

  /// Saves or restores the results that are waiting for other nodes.
  void visit_state(state_visitor& visitor, caf::actor_system& system);

  void take(node_snapshot snapshot);
  /// Adds the node's traffic from before a counter reset to `snapshot` and
  /// stores the totals.
  void add_earlier_traffic(node_snapshot& snapshot);
  void handle_peer_snapshot(const node_snapshot& snapshot);
  metrics_row measured(const node_snapshot& snapshot);
  /// Fails the run and disables evaluation. Reporting continues, so that the
  /// final weights are saved.
  void fail(const std::string& subject, const std::exception& cause);
  metric_set measure(const sample_set& samples, const at::Tensor& weights,
                     const at::Tensor& buffers) const;
  void take(const node_report& report);
  void take(const node_offline& message);
  void take(const node_online& x);
  void flush();

  /// Applies the stopping rule to the reported rows of one position.
  /// @param is_last whether training ends there anyway
  /// @returns whether the run stops; the caller then reports the final models
  bool stops_after(const std::vector<metrics_row>& rows, bool is_last);

  // -- decentralized runs -----------------------------------------------------

  void count(const node_snapshot& snapshot);
  /// Reports a node's result for a position that was closed without it.
  void report_late(const node_snapshot& snapshot, const metrics_row& row);
  /// Closes the positions that all live nodes have reached.
  void close_complete_positions();
  /// Reports a position. Nodes that finished earlier contribute their final
  /// parameters.
  void close(int64_t position, position_record& record);
  /// Calls `stops_after` for a reported position.
  void stop_peers_if_due(int64_t position, const position_record& record);
  /// Returns the test metrics of `weights`, the average of `nodes`.
  metric_set evaluate_mean_model(const std::map<node_id, vectors>& nodes,
                                 const position_record& record,
                                 const at::Tensor& weights);
  void report_edges(const position_record& record,
                    const std::map<node_id, vectors>& nodes);
  void close_complete_rounds();

  // -- with parameter servers -------------------------------------------------

  void handle_centralized_snapshot(node_snapshot snapshot);
  void report_personal_model(node_snapshot snapshot);
  /// Combines the workers' local tensors with the servers' final model.
  void complete_personal_models();
  void handle_server_shard(const node_snapshot& snapshot);
  /// Returns the row of the servers' model if that is not the result.
  metrics_row measured_beside_result(const node_snapshot& whole);
  /// Reports the servers' row, which ends an evaluation, and may stop the run.
  void close_evaluation(node_snapshot whole);
  /// Whether `server_model` is that of an unreported evaluation before the
  /// last.
  bool awaits_workers() const;
  void report_centralized(const node_snapshot& snapshot, metrics_row row);
};

/// The actor that evaluates node snapshots on validation and test data. It
/// evaluates each on arrival, using the whole pool and no simulated time. A
/// position (an epoch or global step) is reported once all live nodes have
/// reached it, because the consensus distance and the average model need them
/// all.
///
/// With parameter servers, the shards are concatenated and evaluated as the
/// first server's model. Workers and other servers get their rows immediately,
/// without evaluation results. If the workers hold the result, their rows have
/// those results. The server's row then follows theirs: it waits until all have
/// reached its position, or any node has passed it.
///
/// Nodes do not wait for evaluations. When one stops the run early, its models
/// are reported as the final ones and later progress is discarded, so the
/// results do not depend on how quickly the nodes stop.
evaluator_actor::behavior_type
evaluator(evaluator_actor::stateful_pointer<evaluator_state> self,
          evaluator_config config);

} // namespace caps
