// Writes the TensorBoard event files of one run: one for its row in the HParams
// table, one for the means over the nodes, and one per node. A position numbers
// an evaluation. Its mean stays in `open_` until all expected nodes have
// reported it. `ended_` holds the latest position that each node has reported,
// whether or not that node has finished training.

#include "runtime/reporting/tensorboard/tensorboard_session.hpp"

#include "actors/observation/metric_columns.hpp"
#include "actors/observation/run_metrics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// Returns the TensorBoard tag of a protocol's metric. The built-in histograms
/// "staleness" and "steps_ahead" keep their names, and all other metrics are
/// grouped under "protocol/". The name may come from a plugin, so it is
/// sanitized: TensorBoard requires UTF-8.
std::string tag_of(const metric_value& metric) {
  auto counts = metric.name == "staleness" || metric.name == "steps_ahead";
  auto result = counts ? metric.name : "protocol/" + metric.name;
  if (!metric.subject.empty())
    result += "/" + metric.subject;
  std::ranges::replace_if(
    result, [](unsigned char c) { return c <= ' ' || c > '~'; }, '_');
  return result;
}

void add_scalar(const metric_column& column, double value,
                std::vector<tagged_scalar>& to) {
  if (auto tag = tag_of_column(column); !tag.empty())
    to.push_back({std::move(tag), value});
}

/// Returns the per-node values of a row, omitting unset ones.
std::vector<tagged_scalar> scalars_of(const metrics_row& row,
                                      progress_unit unit) {
  std::vector<tagged_scalar> result{
    {position_key(unit), static_cast<double>(row.position)}};
  for (const auto& [column, value] : column_values(row))
    if (column.declaration->aggregation != column_aggregation::shared)
      add_scalar(column, value, result);
  return result;
}

/// Returns the aggregates over the nodes of the evaluation at `position`.
std::vector<tagged_scalar> scalars_of(const metric_aggregate& aggregate,
                                      int64_t position, progress_unit unit) {
  std::vector<tagged_scalar> result{
    {position_key(unit), static_cast<double>(position)}};
  for (const auto& [name, statistics] : aggregate.columns)
    add_scalar(parse_metric_column(name).value(), statistics.value, result);
  return result;
}

/// Reserves an event file name in the directory's manifest, the list of the
/// files that belong to the run and that a later run may replace.
fs::path new_file(output_directory& folder, double started) {
  auto name = event_file_name(started);
  folder.claim({name});
  return folder.path() / name;
}

} // namespace

tensorboard_session::event_directory::event_directory(fs::path path,
                                                      double started)
  : folder(std::move(path), /*force=*/true, "--out", /*is_nested=*/true),
    file(new_file(folder, started), started) {}

tensorboard_session::tensorboard_session(fs::path folder,
                                         tensorboard_run_info run_info)
  : run_info_(std::move(run_info)),
    session_(std::move(folder), run_info_.started), last_(when(0, 0)) {
  session_.file.append_plugin(
    when(0, 0), session_start_value(run_info_.settings, run_info_.started));
  if (!run_info_.target_note.empty())
    session_.file.append_text(when(0, 0), "target", run_info_.target_note);
}

void tensorboard_session::write_means_when_complete() {
  waits_ = true;
  for (node_id i = 0; i < run_info_.roles.all_nodes(); ++i)
    expect_node(i);
}

void tensorboard_session::describe_columns(const metric_names& test_metrics) {
  if (std::exchange(columns_described_, true))
    return;
  session_.file.append_plugin(
    when(0, 0), experiment_value({&run_info_.settings, 1}, test_metrics,
                                 run_info_.started));
}

tensorboard_session::event_directory&
tensorboard_session::subdirectory(const std::string& name) {
  auto& result = subdirectories_[name];
  if (!result) {
    session_.folder.claim({name});
    result = std::make_unique<event_directory>(session_.folder.path() / name,
                                               run_info_.started);
  }
  return *result;
}

tensorboard_session::event_directory*
tensorboard_session::node_directory(node_id node) {
  if (run_info_.roles.all_nodes() > tensorboard_nodes_max)
    return nullptr;
  return &subdirectory(
    fmt::format("{}-{}", run_info_.roles.role_of(node), node));
}

void tensorboard_session::add(const metrics_row& row) {
  if (auto own = node_directory(row.node))
    own->file.append(when(row.time, row.step), scalars_of(row, run_info_.unit));
  if (row.position > closed_)
    open_[row.position].push_back(row);
  // Remove the node and expect it again, so that `expected_by_position_` counts
  // it at its new position.
  lose(row.node);
  auto& last = ended_[row.node];
  last = std::max(last, row.position);
  if (waits_ && !row.crashed)
    expect_node(row.node);
  write_complete_means();
}

void tensorboard_session::add(const round_row& row) {
  subdirectory(mean_folder)
    .file.append(when(row.time, row.step),
                 {{"consensus_distance_by_round", row.consensus_distance}});
}

void tensorboard_session::add(const protocol_metrics_row& row) {
  auto own = node_directory(row.node);
  if (own == nullptr)
    return;
  tagged_counts histograms;
  std::vector<tagged_scalar> scalars;
  for (const auto& metric : row.values)
    if (is_histogram_bin(metric, row.values))
      histograms[tag_of(metric)][metric.bin] += metric.value;
    else
      scalars.push_back({tag_of(metric), metric.value});
  own->file.append(when(row.time, row.step), scalars, histograms);
}

void tensorboard_session::add_staleness(
  const std::map<int64_t, int64_t>& counts) {
  if (counts.empty())
    return;
  tagged_counts histograms;
  for (const auto& [staleness, count] : counts)
    histograms["staleness"][staleness] = static_cast<double>(count);
  subdirectory(mean_folder).file.append(last_, {}, histograms);
}

void tensorboard_session::expect_node(node_id node) {
  if (!expected_nodes_.insert(node).second)
    return;
  ++expected_by_position_[ended_[node]];
}

void tensorboard_session::lose(node_id node) {
  if (expected_nodes_.erase(node) == 0)
    return;
  auto at = expected_by_position_.find(ended_[node]);
  if (--at->second == 0)
    expected_by_position_.erase(at);
}

/// Follows a new membership view. Servers that are expected remain so.
void tensorboard_session::wait_for(const std::vector<node_id>& live_nodes) {
  for (node_id i = 0; i < run_info_.roles.training_nodes; ++i)
    lose(i);
  for (auto node : live_nodes)
    expect_node(node);
}

void tensorboard_session::write_complete_means() {
  // The oldest pending mean is complete once the slowest expected node has
  // reached its position. While nodes are absent, also wait for the next
  // evaluation to begin, because a crashed node may still report a final row.
  auto all = std::ssize(expected_nodes_) == run_info_.roles.all_nodes();
  while (!open_.empty() && !expected_by_position_.empty()
         && open_.begin()->first <= expected_by_position_.begin()->first
         && (all || open_.size() > 1)) {
    write_mean(open_.begin()->first, open_.begin()->second);
    closed_ = open_.begin()->first;
    open_.erase(open_.begin());
  }
}

void tensorboard_session::write_mean(int64_t position,
                                     const std::vector<metrics_row>& rows) {
  // The mean gets the largest step count of the nodes that train. A server's
  // step counts only without such a node.
  auto step
    = std::ranges::max_element(rows, {}, [&](const metrics_row& row) {
        return std::pair{row.node < run_info_.roles.training_nodes, row.step};
      })->step;
  // Nodes that are evaluated by time have no common step.
  if (run_info_.unit == progress_unit::interval)
    step = position;
  auto mean = run_info_.roles.metrics().aggregate(rows);
  last_ = when(mean.time, step);
  subdirectory(mean_folder)
    .file.append(last_, scalars_of(mean, position, run_info_.unit));
}

void tensorboard_session::write_means() {
  for (const auto& [position, rows] : open_)
    write_mean(position, rows);
  open_.clear();
}

void tensorboard_session::end(bool success, double ended) {
  session_.file.append_plugin(last_, session_end_value(success, ended));
}

std::string event_file_name(double started) {
  return fmt::format("events.out.tfevents.{:010}.caps",
                     static_cast<int64_t>(started));
}

} // namespace caps
