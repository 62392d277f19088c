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
    /// See `work_totals::goodput`.
    std::optional<double> goodput;
    /// Longest gap between two updates of a live node, and longest wait for a
    /// state transfer, in seconds.
    double longest_stall = 0;
    std::optional<double> longest_transfer;
  };

  /// @param nodes number of training nodes, with ids starting at 0
  /// @param absent nodes that join later
  availability(int64_t nodes, std::set<node_id> absent)
    : nodes_(nodes), absent_(std::move(absent)) {}

  void notify(const run_event& event) override;

  /// Computes the totals after the run has ended.
  costs conclude(std::optional<double> goodput) const;

private:
  void add_metrics(const node_metrics& metrics);

  int64_t nodes_;
  std::set<node_id> absent_;
  /// Each node's latest step.
  std::map<node_id, int64_t> last_;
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
