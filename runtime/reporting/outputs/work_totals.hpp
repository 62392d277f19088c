#pragma once

#include "actors/observation/run_observer.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace caps {

class throughput;
struct run_plan;

/// How a federated client has taken part in a run. A request that is still open
/// at the end counts only as `sampled`.
struct client_participation {
  int64_t sampled = 0;
  int64_t accepted = 0;
  int64_t late = 0;
  int64_t lost = 0;
  /// The sum, over the rounds, of its share of the weights of all uploads.
  double weight = 0;
  /// The sum over its accepted replies, in rounds.
  int64_t staleness = 0;
};

/// Adds up the nodes' `work_report`s, for the goodput of a run and the
/// participation of its clients.
class work_totals final : public run_observer {
public:
  /// The arguments must outlive this object.
  work_totals(const run_plan& plan, const throughput& rates)
    : plan_(plan), rates_(rates) {}

  void notify(const run_event& event) override;

  /// The steps that the training nodes have taken and that are in the result,
  /// as a fraction of those that they could have computed in the run's time.
  /// Unset if no step has taken time, [privacy] withholds the steps, or the
  /// reports do not cover the whole run.
  std::optional<double> goodput() const;

  /// The mean seconds that each training node computes for one step. For a node
  /// without steps, it follows from the other nodes and the scenario's speeds.
  /// Empty if no step has taken time.
  std::vector<double> step_times() const;

  /// The fraction of the run's time for which a node was online according to
  /// [availability], and has already joined. Failures do not reduce it.
  double online_fraction(node_id node) const;

  /// Has an entry for each federated client that was sampled. Empty if the
  /// reports do not cover the whole run.
  std::map<node_id, client_participation> participation() const;

private:
  struct node_work {
    /// From `steps_taken`, which also covers the last steps of a lost process.
    int64_t steps = 0;
    /// The step of the node's last evaluation.
    int64_t evaluated_step = 0;
    /// The steps of a peer that its final model lacks.
    int64_t unfinished_steps = 0;
    /// From the node's reports.
    int64_t timed_steps = 0;
    double compute_seconds = 0;
    /// From the servers' reports.
    int64_t accepted_steps = 0;
    int64_t late_steps = 0;
    bool has_uploads = false;
    /// Without its `weight`.
    client_participation client;
  };

  bool is_training_node(node_id node) const;
  void add(const work_report& report);
  void add(const contribution& entry, node_id aggregator);
  void apply(const contribution& upload);
  void apply_uploads_before(int64_t round);
  void add(const view_row& view);
  int64_t used_steps(const node_work& node) const;

  const run_plan& plan_;
  const throughput& rates_;
  std::map<node_id, node_work> nodes_;
  /// The clients and weights of the accepted uploads, by round.
  std::map<int64_t, std::vector<std::pair<node_id, double>>> uploads_;
  /// The replies that the server has accepted, in a round that has not ended.
  std::vector<contribution> buffered_;
  /// When each late joiner has first asked to join.
  std::map<node_id, std::chrono::nanoseconds> joined_;
  /// The time of the last row of metrics.csv.
  double seconds_ = 0;
  bool has_all_reports_ = false;
  bool has_stopped_early_ = false;
};

} // namespace caps
