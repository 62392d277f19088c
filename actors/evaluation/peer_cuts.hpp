#pragma once

#include "actors/evaluation/cut_collector.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace caps {

/// Collects the cuts of a run without servers, for the evaluator actor. A cut
/// is the models of all peers at one position, such as the end of epoch 3.
///
/// Each model is scored on arrival. The cut's rows are reported once all live
/// nodes have reached its position, because the consensus distance and the
/// average model need all models. A fast node may be many cuts ahead of a slow
/// one, so only the two oldest open cuts keep their models in memory. The other
/// models wait on disk.
///
/// If the task has parts, only the joined model of each cut is scored and
/// saved, and all rows of the cut have its scores.
class peer_cuts final : public cut_collector {
public:
  /// Starts waiting for all nodes; call it in a new run, after `attach`.
  void expect_all_nodes();

  /// Adds parameters for the consensus distance of a communication round.
  void add_round(const node_report& report);

  void add(evaluation_report report) override;
  void set_offline(node_id node) override;
  void set_online(node_id node, int64_t position) override;
  void flush() override;

  /// Saves or restores the reports that wait for other nodes.
  void visit_state(state_visitor& visitor, caf::actor_system& system);

private:
  /// A node's flat parameters and buffers.
  struct vectors {
    tensor_payload weights;
    tensor_payload buffers;
  };

  /// The reports received so far for one evaluation, by node.
  struct position_record {
    std::map<node_id, metrics_row> rows;
    std::map<node_id, vectors> parameters;
    /// The step that produced each node's model. Lists only the nodes whose
    /// model is older than their metrics row.
    std::map<int64_t, int64_t> model_steps{};
    std::map<node_id, std::vector<edge_record>> edges;
  };

  /// A node that has sent its final report.
  struct ended_node {
    /// The row of the final report.
    metrics_row row;
    /// Final model; empty if the node crashed or left.
    std::optional<vectors> last;
    std::vector<edge_record> edges;
    /// The steps of `row` that `last` lacks; only for a model in parts.
    int64_t omitted_steps = 0;
  };

  /// The reports received so far for one communication round.
  struct round_record {
    int64_t time = 0;
    /// Parameters by node; buffers are empty.
    std::map<node_id, vectors> nodes;
  };

  /// Returns the copy of `model` to store in `records[key]`. It is on disk
  /// unless that record is one of the two oldest.
  template <class Record>
  vectors keep(const std::map<int64_t, Record>& records, int64_t key,
               const vectors& model);
  /// Returns a node's model in a cut, as its final one.
  static evaluation_report final_report(const position_record& record,
                                        node_id id);
  /// With evaluations by time, adds the final rows and models of the nodes that
  /// finished earlier, so that every cut covers all nodes.
  void repeat_final_rows(int64_t position, position_record& record) const;
  /// Whether training ends with this cut anyway, so that it cannot stop early.
  bool is_last(int64_t position) const;
  /// Advances the reporting node in `live_count_by_position_`.
  void count(const evaluation_report& report);
  /// Reports a node's result for a position that was closed without it.
  void report_late(const evaluation_report& report, const metrics_row& row);
  /// Closes the positions that all live nodes have reached.
  void close_complete_positions();
  /// Reports a position. Nodes that finished earlier contribute their final
  /// parameters.
  void close(int64_t position, position_record& record);
  /// Like `close`, for a model in parts.
  void close_joined(int64_t position, position_record& record);
  /// Returns the final model of a node that has ended with one.
  evaluation_report last_model_of(node_id id) const;
  /// Returns the joined model of `reports`, and sets `distance` to their
  /// consensus distance. Returns `nullopt` if they lack a part. Fails the run
  /// if the copies of a tied weight differ.
  std::optional<evaluation_report>
  join(std::map<node_id, evaluation_report> reports,
       std::optional<double>& distance) const;
  /// Reports the joined model of the nodes that have finished as the final one.
  void report_final_joined();
  /// Fails the run if all owners of a part have ended without a model.
  void check_owners();
  /// Whether the node has left the run with its report for `position`.
  bool has_left(node_id id, int64_t position) const;
  /// Asks `early_stopping` about a cut. If the run stops, reports the cut's
  /// models as the final ones, and returns true.
  bool stop_if_due(int64_t position, const position_record& record);
  /// Returns the test metrics of `weights`, the average of `nodes`.
  metric_set evaluate_mean_model(const std::map<node_id, vectors>& nodes,
                                 const position_record& record,
                                 const at::Tensor& weights);
  void report_edges(const position_record& record,
                    const std::map<node_id, vectors>& nodes);
  void close_complete_rounds();

  /// Positions that some nodes have not reached yet.
  std::map<int64_t, position_record> open_;
  /// Rounds that some nodes have not reached yet, by step.
  std::map<int64_t, round_record> rounds_;
  std::map<node_id, ended_node> ended_;
  std::set<node_id> offline_;
  /// The last position of each node, and the number of live nodes at each.
  std::map<int64_t, int64_t> reported_;
  std::map<int64_t, int64_t> live_count_by_position_;
  /// The last position and round that were closed. Further reports up to these
  /// are late.
  int64_t closed_position_ = 0;
  int64_t closed_round_ = -1;
  bool is_flushed_ = false;
};

} // namespace caps
