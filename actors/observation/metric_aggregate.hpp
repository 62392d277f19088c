#pragma once

#include "actors/observation/run_event.hpp"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The running mean and range of each metric of several nodes.
class metric_statistics {
public:
  /// @pre weight > 0
  void add(const metric_set& metrics, double weight = 1);

  /// Averages each metric over the nodes that report it. Perplexity is the
  /// exponential of the mean loss, not a mean of perplexities.
  metric_set mean() const;

  /// Returns a metric's worst value, which is NaN if any value is. A metric
  /// without a direction has none.
  std::optional<double> worst(const metric_objective& objective) const;

private:
  struct totals {
    double sum = 0;
    double weight = 0;
    double min = 0;
    double max = 0;
  };

  std::map<std::string, totals> totals_;
};

/// Combines one metrics row per node into the metrics of the whole run. All
/// outputs use this class, so that they agree.
struct metric_aggregate {
  /// Weighted by samples. In the other splits, all nodes count equally.
  metric_statistics train;
  metric_statistics validation;
  metric_statistics test;
  /// The test metrics of one model whose parameters are the mean of all nodes'.
  metric_set mean_model;
  /// The metrics of all splits.
  metric_names names{loss_metric};

  /// @param trains false for a parameter server, whose training metrics repeat
  ///   those of its workers
  void add(const metrics_row& row, bool trains = true);

  /// Returns the fields of summary.json for each metric M: mean_train_M,
  /// mean_val_M, mean_test_M, worst_test_M and mean_model_test_M.
  std::vector<std::pair<std::string, std::optional<double>>>
  fields(const metric_selection& selection) const;

  /// Returns one of `fields`; `nullopt` if it is unknown or was not measured.
  std::optional<double> field(const std::string& key,
                              const metric_selection& selection) const;
};

/// Returns the final metrics of a run: those of each node's last row, except
/// for the `excluded` nodes (see `run_end::excluded_nodes`). If a server has
/// validation or test metrics, those of the clients are ignored. A server's
/// training metrics count only if no client has any.
/// @param training_nodes parameter servers have higher ids
metric_aggregate final_aggregate(const std::map<node_id, metrics_row>& last,
                                 std::span<const node_id> excluded,
                                 int64_t training_nodes);

/// Weight of `row.train` in a mean over nodes: its sample count, or 1 if that
/// was not recorded.
double train_weight(const metrics_row& row);

/// Returns "bytes_sent" and "learning_rate", which the TensorBoard output plots
/// and averages like metrics.
metric_set progress_values(const metrics_row& row);

} // namespace caps
