#pragma once

#include "actors/observation/run_event.hpp"

#include <map>
#include <optional>
#include <string>

namespace caps {

/// Detects that a parameter server's model lost accuracy while late workers
/// finished alone. On non-IID data, their last updates pull the model toward
/// their own shards. It corrects nothing: at the end of a run on the real
/// clock, `status_tracker` reports the warning and marks the run as degraded.
class straggler_bias {
public:
  /// @param workers number of workers; nodes with higher IDs are servers
  explicit straggler_bias(node_id workers) : workers_(workers) {}

  void add(const metrics_row& row);

  /// Describes the loss of accuracy; `nullopt` if there was none.
  std::optional<std::string> warning() const;

private:
  struct worker_progress {
    int64_t step = 0;
    /// In seconds since training started.
    double time = 0;
  };

  node_id workers_;
  std::map<node_id, worker_progress> progress_;
  /// The test accuracy of the servers' model, by time in seconds.
  std::map<double, double> accuracies_;
};

} // namespace caps
