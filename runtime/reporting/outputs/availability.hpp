#pragma once

#include "actors/observation/run_observer.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Measures how much training a run loses because nodes fail, leave or join
/// late. The console, summary.json and reports show the result.
class availability final : public run_observer {
public:
  struct costs {
    /// The number of membership views (changes of the set of live nodes) that
    /// the run reported.
    int64_t views = 0;
    /// The steps that nodes skipped while they were offline, and those that
    /// lost or departed nodes left undone.
    int64_t missed_updates = 0;
    /// Completed updates as a fraction of those possible in the same time at
    /// the median step time. Unset if the run is too short for an estimate.
    std::optional<double> goodput;
    /// Longest gap between two updates of a live node, and longest wait for a
    /// state transfer, in seconds.
    double longest_stall = 0;
    std::optional<double> longest_transfer;
  };

  /// @param nodes number of training nodes, with ids starting at 0
  /// @param absent nodes that join later
  /// @param local_steps steps per round; the step time is measured over whole
  ///   rounds
  /// @param has_interval whether the run evaluates at fixed times instead of
  ///   after fixed numbers of steps
  availability(int64_t nodes, std::set<node_id> absent, int64_t local_steps,
               bool has_interval)
    : nodes_(nodes), absent_(std::move(absent)), local_steps_(local_steps),
      has_interval_(has_interval) {}

  void notify(const run_event& event) override;

  /// Computes the totals after the run has ended.
  costs conclude() const;

private:
  /// The interval between two metrics rows of a node.
  struct row_span {
    double begin = 0;
    double end = 0;
    double updates = 0;
  };

  struct time_and_step {
    double time = 0;
    int64_t step = 0;
  };

  void add_row(const metrics_row& row);
  void add_metrics(const node_metrics& metrics);

  /// Median seconds per update over intervals without a view change, if any.
  std::optional<double> median_step_time() const;

  int64_t nodes_;
  std::set<node_id> absent_;
  int64_t local_steps_;
  bool has_interval_;
  /// Each node's latest time and step, and the row at which its open interval
  /// began.
  std::map<node_id, time_and_step> last_;
  std::map<node_id, time_and_step> interval_starts_;
  std::vector<row_span> intervals_;
  std::vector<view_row> views_;
  /// The sum of each node's `steps_taken`.
  std::map<node_id, steps_taken> taken_;
  /// The nodes that were lost or have left.
  std::vector<node_id> excluded_;
  double longest_stall_ = 0;
  std::optional<double> longest_transfer_;
};

/// Formats a summary such as "3 views, 60 updates missed, goodput 98.1 %,
/// longest stall 0.02 s".
std::string to_text(const availability::costs& totals);

} // namespace caps
