// A run's metrics as functions of their cost in time and traffic, with which
// reports, studies and the viewer compare runs. Nodes report at different
// times, so a point aggregates each node's latest value.
//
// A cut is one joint evaluation of the nodes, numbered by its position, such as
// the epoch. The first server has the id `training_nodes`.

#include "actors/observation/run_metrics.hpp"

#include "actors/observation/cut_times.hpp"
#include "messages/base/options.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

constexpr size_t points_between_cuts_max = 2000;

/// A node's new value in a column, or its departure if `value` is empty.
struct curve_update {
  double time = 0;
  node_id node = no_node;
  int64_t position = 0;
  column_totals value;
};

using curve_updates = std::vector<curve_update>;

/// Omits the rows without a finite time, which only a corrupt file has.
std::vector<const metrics_row*>
rows_by_time(std::span<const metrics_row> rows) {
  std::vector<const metrics_row*> result;
  for (const auto& row : rows)
    if (std::isfinite(row.time))
      result.push_back(&row);
  std::ranges::stable_sort(result, {}, &metrics_row::time);
  return result;
}

/// Returns the curve of a column that has one value per evaluation instead of
/// one per node, such as the consensus distance.
time_curve curve_of_cuts(const curve_updates& updates) {
  cut_times<double> cuts;
  std::map<int64_t, column_totals> values;
  for (const auto& update : updates) {
    cuts.add(update.position, update.time);
    values[update.position] = update.value;
  }
  time_curve result;
  for (const auto& [position, value] : values)
    result[cuts.at(position)] = value.statistics(column_aggregation::shared);
  return result;
}

/// Returns the times of the cuts, and of the rows of `server`.
std::set<double> times_of_cuts(const std::vector<const metrics_row*>& rows,
                               int64_t server) {
  cut_times<double> cuts;
  for (auto row : rows)
    cuts.add(row->position, row->time);
  std::set<double> result;
  for (auto row : rows) {
    result.insert(cuts.at(row->position));
    if (row->node == server)
      result.insert(row->time);
  }
  return result;
}

} // namespace

time_curve run_metrics::by_time(std::span<const metrics_row> rows,
                                const metric_column& column,
                                const curve_membership& membership) const {
  const auto& declared = *column.declaration;
  auto sorted = rows_by_time(rows);
  std::map<node_id, size_t> indices;
  curve_updates updates, of_workers, of_server;
  for (auto row : sorted) {
    indices.try_emplace(row->node);
    auto value = column.get(*row);
    if (!value)
      continue;
    updates.push_back(
      {row->time, row->node, row->position, {column, *row, *value}});
    if (row->node <= scope_.training_nodes)
      (trains(row->node) ? of_workers : of_server).push_back(updates.back());
  }
  if (aggregation_of(declared) == column_aggregation::shared)
    return curve_of_cuts(updates);
  for (size_t count = 0; auto& [node, index] : indices)
    index = count++;
  // Choose the nodes whose values form the curve. Most federated clients are
  // idle, but their server has the means over the batches of each round.
  time_curve result;
  auto is_score = declared.nodes == column_nodes::result;
  auto is_of_round
    = scope_.is_federated && declared.weight == column_weight::samples;
  if ((is_score || is_of_round) && !of_server.empty()
      && of_server.back().position > 0) {
    updates = std::move(of_server);
  } else if (declared.nodes != column_nodes::all && !of_workers.empty()) {
    // Before training, the server's model stands for all personal ones.
    if (is_score)
      result = curve_of_cuts(of_server);
    updates = std::move(of_workers);
  }
  // Start the curve only once all initial nodes have a value. An earlier mean
  // would describe only the fastest nodes.
  std::set<size_t> awaited;
  if (is_score || !scope_.has_servers)
    for (const auto& update : updates)
      if (!membership.joining || !membership.joining->contains(update.node))
        awaited.insert(indices.at(update.node));
  for (auto [time, node] : membership.departures)
    if (indices.contains(node))
      updates.push_back({time, node, 0, {}});
  std::ranges::stable_sort(updates, {}, &curve_update::time);
  // A curve has a point at each cut. Add points between the cuts too, except in
  // a federated run, whose traffic is known only once the server has reported
  // its own bytes.
  auto times = times_of_cuts(sorted, scope_.training_nodes);
  auto stride = updates.size() / points_between_cuts_max + 1;
  if (!scope_.is_federated)
    for (size_t i = 0; i < updates.size(); i += stride)
      times.insert(updates[i].time);
  latest_values latest{indices.size(), std::move(awaited)};
  auto next = updates.begin();
  for (auto time : times) {
    for (; next != updates.end() && next->time <= time; ++next)
      latest.set(indices.at(next->node), next->value);
    if (auto point = latest.take_point(declared.aggregation))
      result[time] = *point;
  }
  return result;
}

std::map<double, uint64_t>
run_metrics::traffic_by_time(std::span<const metrics_row> rows) const {
  auto sorted = rows_by_time(rows);
  std::map<node_id, uint64_t> sent;
  std::map<int64_t, uint64_t> of_position;
  std::map<double, uint64_t> result;
  uint64_t total = 0;
  for (auto row : sorted) {
    auto added
      = row->bytes_sent - std::exchange(sent[row->node], row->bytes_sent);
    of_position[row->position] += added;
    total += added;
    result[row->time] = total;
  }
  if (scope_.is_federated)
    return result;
  // A worker reports its uploads only after the server's reply, so the server's
  // model would seem cheaper than it was. At each row of the server, count at
  // least the bytes that all nodes report for that evaluation.
  total = 0;
  for (auto& [position, bytes] : of_position) {
    total += bytes;
    bytes = total;
  }
  uint64_t least = 0;
  for (auto row : sorted) {
    if (row->node == scope_.training_nodes)
      least = std::max(least, of_position[row->position]);
    result[row->time] = std::max(result[row->time], least);
  }
  return result;
}

std::vector<std::pair<double, node_id>>
run_metrics::departures(std::span<const metrics_row> rows,
                        std::span<const view_row> views,
                        std::span<const node_id> excluded) const {
  std::map<node_id, const metrics_row*> last;
  std::set<node_id> members;
  double end = 0;
  for (auto row : rows_by_time(rows)) {
    end = row->time;
    if (trains(row->node)) {
      last[row->node] = row;
      members.insert(row->node);
    }
  }
  std::vector<std::pair<double, node_id>> result;
  std::map<node_id, double> removed_at;
  for (const auto& view : views) {
    auto time = std::min(to_seconds(view.time), end);
    std::set<node_id> live(view.live_nodes.begin(), view.live_nodes.end());
    for (auto node : members) {
      if (live.contains(node) || !last.contains(node))
        continue;
      removed_at[node] = time;
      if (time < last.at(node)->time) // it returns with its next value
        result.emplace_back(time, node);
    }
    members = std::move(live);
  }
  for (auto node : excluded) {
    if (!last.contains(node))
      continue;
    // A crashed node's last row has no scores, and gives the time of the crash.
    // A node whose process was lost has no such row, so use the time of the
    // view that removed it.
    const auto& row = *last.at(node);
    result.emplace_back(
      row.is_scored() ? std::max(row.time, removed_at[node]) : row.time, node);
  }
  return result;
}

} // namespace caps
