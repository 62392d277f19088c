#pragma once

#include "actors/membership/planned_faults.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/reporting/outputs/observers.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caps {

class weight_files;

/// Decides whether a run is "ok", "degraded" or "diverged", and collects its
/// warnings. The tracker inspects each event while forwarding it to the run's
/// outputs, and adds its verdict to the `run_end` event.
///
/// Resume and fork replay the earlier events, so snapshots need not store the
/// tracker's state.
class status_tracker final : public observers {
public:
  /// @param plan must outlive this object
  explicit status_tracker(const run_plan& plan) : plan_(plan) {}

  /// Adds a one-line warning.
  void warn(std::string text);

  /// Warns if the run ends successfully before its clock reaches `seconds`. If
  /// several such warnings apply, only that with the earliest time is reported.
  void warn_unless_reached(double seconds, std::string text);

  /// Declares the faults of the scenario. The losses and timeouts that they
  /// explain are only logged.
  void expect_faults(planned_faults faults) { faults_ = std::move(faults); }

  /// Adds the warnings of `files`, which must be one of these observers.
  void watch(const weight_files& files) { weight_files_ = &files; }

  /// Warns of entries of `field_sizes` that had no effect. If one is
  /// misspelled, the runtime may have inferred another size for its field.
  void watch_field_sizes() { watches_field_sizes_ = true; }

  /// Adds status, warnings and excluded nodes to `end`. A successful run
  /// becomes a diverged one if any evaluation loss was not finite. The error of
  /// a deadlock gets its likely cause.
  run_end assess(run_end end) const;

  void notify(const run_event& event) override;

private:
  void inspect(const run_event& event);
  void check_row(const metrics_row& row);
  void check_edge(const edge_row& row);
  void check_training(const evaluation_report& last);
  void record(event_severity severity, std::string text);
  std::optional<std::string> consensus_warning() const;
  std::optional<std::string> loss_warning() const;
  /// Warns if a result model lacks the training that another node has done.
  std::optional<std::string> parts_warning() const;
  /// Warns of a successful run that has trained little or not at all. With
  /// `training.duration`, that includes one without a step in its second half.
  std::optional<std::string> progress_warning() const;
  std::vector<node_id> excluded_nodes() const;
  std::string deadlock_advice() const;

  const run_plan& plan_;
  const training_config& training_ = plan_.training;
  /// Describes the first non-finite evaluation loss; empty if there was none.
  std::string divergence_;
  /// The first and the latest test loss of each node. Those of different nodes
  /// may come from different samples.
  std::map<node_id, std::pair<double, double>> test_losses_;
  /// The latest measurement.
  double consensus_distance_ = 0;
  /// The largest L2 norm among the final weights of the nodes.
  double final_norm_ = 0;
  /// The latest time of any node, in seconds.
  double time_ = 0;
  std::multimap<double, std::string> timed_warnings_;
  planned_faults faults_;
  std::map<node_id, int64_t> steps_;
  /// The time of the last row that had a new step, in seconds.
  std::optional<double> stepped_at_;
  /// The latest step of any final model, which omits an unfinished round.
  std::optional<uint64_t> model_step_;
  /// Empty unless the run has stopped early.
  std::string stop_reason_;
  const weight_files* weight_files_ = nullptr;
  bool watches_field_sizes_ = false;
  /// Describes an edge on which nearly all messages timed out; empty for none.
  std::string late_edge_;
  /// For each node with a row: whether the last one has an evaluated model.
  std::map<node_id, bool> is_evaluated_;
  /// The nodes that have delivered their final model.
  std::set<node_id> finished_;
  /// By parameter: a node that has trained it, and a result model in which it
  /// still has its initial value.
  std::map<std::string, node_id> trained_at_;
  std::map<std::string, node_id> untrained_at_;
  std::set<node_id> lost_;
  /// The live nodes of the latest view, if there was one.
  std::optional<std::set<node_id>> members_;
  /// The cause of the latest change of membership; empty if there was none.
  std::string view_cause_;
  bool degraded_ = false;
  std::vector<std::string> warnings_;
  size_t omitted_warnings_ = 0;
};

} // namespace caps
