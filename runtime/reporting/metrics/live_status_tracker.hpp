#pragma once

#include "actors/observation/link_table.hpp"
#include "actors/observation/run_observer.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Live status of one node.
struct node_status {
  /// Completed steps; updated about 100 times per run.
  int64_t step = 0;
  /// The node has finished training.
  bool finished = false;
  /// The latest epoch that all nodes completed, and its metrics.
  int64_t epoch = 0;
  std::optional<double> train_loss;
  std::optional<double> test_accuracy;
  uint64_t bytes_sent = 0;
  uint64_t messages_sent = 0;
};

/// Live status of a run.
struct live_status {
  std::string name;
  /// "setting up", "running" or "over".
  std::string phase;
  /// Elapsed time since training started.
  double seconds = 0;
  /// Total throughput of all nodes since then.
  double steps_per_second = 0;
  std::vector<node_status> nodes;
  /// The unfinished nodes with the fewest steps.
  std::vector<node_id> behind;
  /// Statistics of inter-process edges, at most one second old.
  link_table links;
};

/// Tracks a run's live status for status queries and Prometheus, and forwards
/// events to another observer. The status may be read from any thread.
class live_status_tracker final : public run_observer {
public:
  live_status_tracker(run_observer& next, std::string name, node_id nodes);

  live_status current_status() const;

  void on_start() override;
  void on_resumed() override { next_.on_resumed(); }
  void on_taken_over(std::chrono::nanoseconds since_start) override;
  void on_progress(node_id node, int64_t step) override;
  void on_finished(node_id node) override;
  void on_row(const metrics_row& x) override;
  void on_edge(const edge_row& x) override { next_.on_edge(x); }
  void on_round(const round_row& x) override { next_.on_round(x); }
  void on_links(const link_report& x) override;
  void on_event(const node_event& x) override { next_.on_event(x); }
  void on_view(const view_row& x) override { next_.on_view(x); }
  void on_lost(const node_event& x) override { next_.on_lost(x); }
  void on_failed(const node_event& x) override { next_.on_failed(x); }
  void on_metrics(const node_metrics& x) override { next_.on_metrics(x); }
  void on_snapshot(const node_snapshot& x) override { next_.on_snapshot(x); }
  void on_measured(const node_snapshot& x, const metrics_row& row) override {
    next_.on_measured(x, row);
  }
  void on_end(const run_end& x) override;

private:
  using clock = std::chrono::steady_clock;

  /// Returns null for an invalid id.
  node_status* find(node_id node);

  run_observer& next_;
  mutable std::mutex mutex_;
  live_status status_;
  std::optional<clock::time_point> started_;
  std::optional<clock::time_point> ended_;
};

/// For `caps_runtime status --json`.
nlohmann::json to_json(const live_status& x);

/// Formats the output of `caps_runtime status`.
/// @throws nlohmann::json::exception if `status` is malformed
std::string status_text(const nlohmann::json& status);

} // namespace caps
