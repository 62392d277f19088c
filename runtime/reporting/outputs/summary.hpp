#pragma once

#include "actors/observation/run_metrics.hpp"
#include "actors/observation/run_observer.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "runtime/reporting/outputs/run_description.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Collects a run's results and writes summary.json at the end. Also provides
/// the output of `--json`.
class summary final : public run_observer {
public:
  summary(std::filesystem::path file, const run_description& run);

  /// Updates the finished summary after the recording parts were merged.
  void set_merged_recording(const recording_outcome& outcome);

  /// Adds a field, such as the per-client results, to the finished summary.
  void add_field(const std::string& key, const json_object& value);

  void notify(const run_event& event) override;

  /// The summary as JSON, complete once the run has ended.
  const std::string& json() const noexcept { return json_; }

private:
  void add_row(const metrics_row& row);
  void finish(const run_end& end);
  void write(const json_object& content);

  std::filesystem::path file_;
  run_description run_;
  const run_plan& plan_ = run_.plan;
  stopwatch since_start_;
  /// The steps that all nodes have taken so far, and before the run was
  /// resumed.
  int64_t steps_ = 0;
  int64_t steps_before_ = 0;
  double startup_seconds_ = 0;
  std::chrono::nanoseconds evaluation_wait_{0};
  run_metrics rows_ = plan_.facts.outline.roles.metrics(plan_.facts.has_model);
  /// The latest step of each node.
  std::map<node_id, int64_t> latest_steps_;
  std::map<node_id, node_metrics> metrics_;
  /// The nodes that have reported a final result model.
  std::set<node_id> result_nodes_;
  /// Lost nodes, in order of loss.
  std::vector<node_event> lost_;
  std::vector<view_row> views_;
  std::optional<stopping_report> stopping_;
  std::string json_;
};

} // namespace caps
