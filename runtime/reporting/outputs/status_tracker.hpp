#pragma once

#include "runtime/reporting/outputs/observers.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// A group of observers that derives the status and warnings of a run from the
/// reports it forwards, and adds them to the `run_end` its members receive.
/// Resume, fork and failover replay those reports, so it needs no checkpoint.
class status_tracker final : public observers {
public:
  /// @param initial_norm computes the L2 norm of the initial weights; called
  /// only if the peers end far apart
  explicit status_tracker(std::function<double()> initial_norm);

  /// Adds a one-line warning.
  void warn(std::string text);

  /// Adds status and warnings to `end`. A successful run becomes a diverged one
  /// if any evaluation loss was not finite.
  run_end assess(run_end end) const;

  void on_taken_over(std::chrono::nanoseconds since_start) override;
  void on_row(const metrics_row& row) override;
  void on_view(const view_row& view) override;
  void on_links(const link_report& report) override;
  void on_event(const node_event& event) override;
  void on_lost(const node_event& event) override;
  void on_snapshot(const node_snapshot& snapshot) override;
  void on_end(const run_end& end) override;

private:
  void record(event_severity severity, std::string text);
  std::optional<std::string> consensus_warning() const;

  std::function<double()> initial_norm_;
  /// Describes the first non-finite evaluation loss; empty if there was none.
  std::string divergence_;
  /// The latest measurement.
  double consensus_distance_ = 0;
  /// The largest L2 norm among the final weights of the nodes.
  double final_norm_ = 0;
  bool messages_replaced_ = false;
  bool degraded_ = false;
  std::vector<std::string> warnings_;
  size_t omitted_warnings_ = 0;
};

} // namespace caps
