// Converts rows of metrics to TensorBoard scalars.

#pragma once

#include "actors/observation/cut_times.hpp"
#include "actors/observation/metric_aggregate.hpp"
#include "actors/observation/run_event.hpp"
#include "runtime/reporting/tensorboard/event_file.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// TensorBoard subdirectory for metrics aggregated over all nodes.
inline constexpr auto mean_folder = "mean";

/// A result column of the HParams table: an aggregate tag and its display name.
struct outcome_tag {
  std::string tag;
  std::string name;
};

/// Returns the result columns for runs with the given test metrics.
std::vector<outcome_tag> outcome_tags(const metric_names& names);

/// Returns the per-node values of a metrics row as scalars, omitting unset
/// ones.
std::vector<tagged_scalar> scalars_of(const metrics_row& row,
                                      progress_unit unit);

/// Averages the metrics rows of several nodes for one evaluation. Its position
/// is the evaluation's epoch, step, round or interval.
class row_mean {
public:
  /// @param trains whether the row is from a training node, whose step count
  ///   takes precedence over a server's
  void add(const metrics_row& row, double seconds, bool trains);

  /// The time at which the evaluation was complete, and its largest step count.
  event_time when() const { return {cuts_.at(position_), step_}; }

  /// Returns each per-node metric averaged over the nodes that report it, and
  /// the global metrics.
  std::vector<tagged_scalar> scalars(progress_unit unit) const;

  int64_t position() const noexcept { return position_; }

private:
  /// Gives the time of the evaluation's latest row.
  cut_times<double> cuts_;
  int64_t step_ = 0;
  bool trains_ = false;
  metric_aggregate metrics_;
  int64_t position_ = 0;
  /// Traffic and learning rate.
  metric_statistics progress_;
  std::optional<double> consensus_distance_;
};

} // namespace caps
