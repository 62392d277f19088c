#pragma once

#include "actors/observation/run_event.hpp"
#include "runtime/reporting/outputs/weighted_mean.hpp"
#include "runtime/reporting/tensorboard/event_file.hpp"

#include <array>
#include <optional>
#include <vector>

namespace caps {

/// TensorBoard subdirectory for metrics aggregated over all nodes.
inline constexpr auto mean_folder = "mean";

/// A result column of the HParams table: an aggregate tag and its display name.
struct outcome_tag {
  const char* tag;
  const char* name;
};

inline constexpr std::array outcomes{
  outcome_tag{"accuracy/test", "test accuracy"},
  outcome_tag{"accuracy/test_of_mean_model", "test accuracy of the mean model"},
  outcome_tag{"loss/test", "test loss"},
  outcome_tag{"loss/train", "training loss"},
  outcome_tag{"consensus_distance", "consensus distance"},
  outcome_tag{"bytes_sent", "bytes sent per node"}};

/// Returns the per-node values of a metrics row as scalars, omitting unset
/// ones.
std::vector<tagged_scalar> scalars_of(const metrics_row& x);

/// Averages the metrics rows of several nodes for one epoch.
class row_mean {
public:
  /// @param trains whether the row is from a training node, whose step count
  ///   takes precedence over a server's
  void add(const metrics_row& x, double seconds, bool trains);

  /// The latest time and the largest step.
  const event_time& when() const noexcept { return when_; }

  /// Returns each per-node metric averaged over the nodes that report it, and
  /// the global metrics.
  std::vector<tagged_scalar> scalars() const;

private:
  event_time when_;
  bool trains_ = false;
  /// Keyed by tag.
  std::map<std::string, weighted_mean> means_;
  std::optional<double> consensus_distance_;
  std::optional<double> mean_model_accuracy_;
};

} // namespace caps
