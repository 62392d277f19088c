#pragma once

#include "actors/observation/run_metrics.hpp"
#include "actors/observation/run_observer.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/recording/store/recorder.hpp"
#include "runtime/reporting/outputs/availability.hpp"
#include "runtime/reporting/outputs/run_description.hpp"
#include "runtime/reporting/outputs/stopwatch.hpp"

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

class privacy_report;
class throughput;

/// Collects a run's results and writes summary.json at the end. Also provides
/// the output of `--json`.
class summary final : public run_observer {
public:
  /// Writes no file if `file` is empty.
  /// @param memory must outlive this observer
  summary(std::filesystem::path file, run_description run,
          memory_meter& memory);

  /// Includes the recording's statistics. `source` must finish before this
  /// observer and outlive it.
  void attach(const recorder& source) { recording_ = &source; }

  /// Includes availability statistics. `source` must receive events before this
  /// observer and outlive it.
  void attach(const availability& source) { availability_ = &source; }

  /// Includes utilization and throughput. `source` must receive events before
  /// this observer and outlive it.
  void attach(const throughput& source) { throughput_ = &source; }

  /// Includes the privacy guarantee. `source` must receive events before this
  /// observer and outlive it.
  void attach(const privacy_report& source) { privacy_ = &source; }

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
  memory_meter& memory_;
  stopwatch since_start_;
  /// The steps that all nodes have taken so far, and before the run was
  /// resumed.
  int64_t steps_ = 0;
  int64_t steps_before_ = 0;
  double startup_seconds_ = 0;
  std::chrono::nanoseconds evaluation_wait_{0};
  run_metrics rows_ = run_.roles().metrics(run_.facts.has_model);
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
  const recorder* recording_ = nullptr;
  const availability* availability_ = nullptr;
  const throughput* throughput_ = nullptr;
  const privacy_report* privacy_ = nullptr;
};

} // namespace caps
