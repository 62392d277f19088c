#pragma once

#include "actors/observation/run_event.hpp"
#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"
#include "runtime/reporting/tensorboard/event_file.hpp"
#include "runtime/reporting/tensorboard/hyperparameters.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Above this node count, including servers, only aggregates are written,
/// because each node adds a file and a curve.
inline constexpr int64_t tensorboard_nodes_max = 100;

/// Describes the run that a TensorBoard session belongs to.
struct tensorboard_run_info {
  hyperparameters settings;
  node_roles roles;
  /// Start of the run in Unix time.
  double started = 0;
  progress_unit unit = progress_unit::epoch;
  /// Tells which values are projected to the large model of `[target]`; empty
  /// without one.
  std::string target_note{};
};

/// A node's protocol metrics at an evaluation.
struct protocol_metrics_row {
  node_id node = no_node;
  int64_t step = 0;
  /// Simulated or elapsed seconds since training started.
  double time = 0;
  std::vector<metric_value> values;
};

/// Writes a run's event files as one TensorBoard session:
///
///   events.out.tfevents.*         the session's row in HParams
///   mean/events.out.tfevents.*    means over the nodes and global metrics
///   node-0/events.out.tfevents.*  one node, named after its role
///
/// Timestamps are the start time plus the simulated or elapsed time, which
/// TensorBoard's "relative" axis therefore shows. Each directory has a manifest
/// (see `output_directory`). All methods throw `error` if writing fails.
class tensorboard_session {
public:
  /// Creates the directory if necessary and starts the session.
  tensorboard_session(std::filesystem::path folder,
                      tensorboard_run_info run_info);

  /// Writes the column definitions of the HParams table. Only the first call
  /// has an effect.
  void describe_columns(const metric_names& test_metrics);

  /// For a live run: writes the mean of each evaluation as soon as all nodes
  /// have reported it. Without this call, means are buffered until
  /// `write_means`.
  ///
  /// While some nodes are absent, a mean also waits until the next evaluation
  /// begins, because a crashed node may still report a final row. Rows that
  /// arrive after their mean was written are not included in it.
  void write_means_when_complete();

  /// Adds a row of metrics.csv.
  void add(const metrics_row& row);

  /// Adds a round's consensus distance.
  void add(const round_row& row);

  /// Adds rows of protocol.csv. Bucketed metrics become histograms of all
  /// counts so far.
  void add(const protocol_metrics_row& row);

  /// Adds a histogram of message staleness, in updates.
  void add_staleness(const std::map<int64_t, int64_t>& counts);

  /// Stops waiting for a node's rows until it reports again.
  void lose(node_id node);

  /// Sets the training nodes whose rows a mean waits for.
  void wait_for(const std::vector<node_id>& live_nodes);

  /// Flushes all remaining means.
  void write_means();

  /// Writes the session's final status.
  void end(bool success, double ended);

private:
  /// A directory with one event file.
  struct event_directory {
    event_directory(std::filesystem::path path, double started);

    output_directory folder;
    event_file file;
  };

  event_directory& subdirectory(const std::string& name);

  /// Returns a node's directory, or null if the run has too many nodes.
  event_directory* node_directory(node_id node);

  void expect_node(node_id node);
  void write_complete_means();
  void write_mean(int64_t position, const std::vector<metrics_row>& rows);

  event_time when(double time, int64_t step) const {
    return {run_info_.started + time, step};
  }

  tensorboard_run_info run_info_;
  event_directory session_;
  bool columns_described_ = false;
  std::map<std::string, std::unique_ptr<event_directory>> subdirectories_;
  /// The rows of pending means by position (the evaluation's epoch, step, round
  /// or interval), and the last written position.
  std::map<int64_t, std::vector<metrics_row>> open_;
  int64_t closed_ = 0;
  /// Latest completed position of each node.
  std::map<node_id, int64_t> ended_;
  /// Whether `write_means_when_complete` was called.
  bool waits_ = false;
  /// The nodes that means wait for, and their count by latest completed
  /// position (0 for none).
  std::set<node_id> expected_nodes_;
  std::map<int64_t, size_t> expected_by_position_;
  /// Timestamp of the last written mean.
  event_time last_;
};

/// Subdirectory of the output directory for event files.
inline constexpr auto tensorboard_directory = "tensorboard";

/// Returns the event file name for a start time. Successive runs need different
/// names, or TensorBoard would continue reading at the old offset.
std::string event_file_name(double started);

} // namespace caps
