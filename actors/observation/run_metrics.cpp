// Computes each node's last values, and aggregates rows of metrics over nodes.
// run_metrics_by_time.cpp has the curves by time.

#include "actors/observation/run_metrics.hpp"

#include <algorithm>
#include <ranges>

namespace caps {

namespace {

/// Gives `row` the means over batches of `earlier`, if it has none itself.
/// Their number of samples comes with them, because it is their weight.
void keep_batch_means(metrics_row& row, const metrics_row& earlier) {
  auto covers_batches = [](const auto& entry) {
    return entry.first.declaration->weight == column_weight::samples;
  };
  if (std::ranges::any_of(column_values(row), covers_batches))
    return;
  for (const auto& entry : column_values(earlier))
    if (covers_batches(entry)) {
      entry.first.set(row, entry.second);
      row.train_samples = earlier.train_samples;
    }
}

/// The totals of one column, kept apart by role until it is known which of them
/// have values.
struct totals_by_role {
  const column_declaration* declaration = nullptr;
  /// `nullopt` if no such node has a value; empty if only excluded ones have.
  std::optional<column_totals> training{};
  std::optional<column_totals> servers{};

  /// Returns the totals of the nodes that the declaration selects.
  column_totals selected() const {
    if (declaration->nodes == column_nodes::training && training)
      return *training;
    if (declaration->nodes == column_nodes::result && servers)
      return *servers;
    auto result = training.value_or(column_totals{});
    result += servers.value_or(column_totals{});
    return result;
  }
};

} // namespace

std::optional<double> metric_aggregate::get(const metric_column& column) const {
  auto i = columns.find(column.name());
  return i != columns.end() ? std::optional{i->second.value} : std::nullopt;
}

metric_set metric_aggregate::metrics(const column_declaration& split) const {
  metric_set result;
  for (const auto& [name, statistics] : columns)
    if (auto column = parse_metric_column(name); column->declaration == &split)
      result.set(column->metric, statistics.value);
  return result;
}

std::optional<double>
metric_aggregate::worst(const metric_objective& objective) const {
  auto i
    = columns.find(metric_column{csv_columns::test, objective.name}.name());
  if (i == columns.end() || !objective.higher_is_better.has_value())
    return std::nullopt;
  return *objective.higher_is_better ? i->second.min : i->second.max;
}

std::vector<std::pair<std::string, std::optional<double>>>
metric_aggregate::fields(const metric_selection& selection) const {
  std::vector<std::pair<std::string, std::optional<double>>> result;
  for (const auto& name : names) {
    auto add = [&](const char* prefix, const column_declaration& split) {
      metric_column column{split, name};
      // The metric "samples" has no training column; that name is the count's.
      auto is_metric = parse_metric_column(column.name()) == column;
      result.emplace_back(prefix + column.name(),
                          is_metric ? get(column) : std::nullopt);
    };
    add("mean_", csv_columns::train);
    add("mean_", csv_columns::validation);
    add("mean_", csv_columns::test);
    result.emplace_back("worst_test_" + name, worst(selection.objective(name)));
    add("", csv_columns::mean_model);
  }
  return result;
}

std::optional<double>
metric_aggregate::field(const std::string& key,
                        const metric_selection& selection) const {
  for (const auto& [name, value] : fields(selection))
    if (name == key)
      return value;
  return std::nullopt;
}

void run_metrics::add(const metrics_row& row) {
  auto earlier = std::exchange(last_[row.node], row);
  auto& last = last_[row.node];
  if (!scope_.has_model || (row.step == earlier.step && !row.crashed))
    keep_batch_means(last, earlier);
  if (!scope_.has_model)
    for (const auto& [column, value] : column_values(earlier))
      if (column.declaration->is_per_metric && !column.get(last))
        column.set(last, value);
  // The scores of a server's model are no result once that server is lost, so
  // they count only as a part of its last row.
  for (const auto& [column, value] : column_values(row))
    if (aggregation_of(*column.declaration) == column_aggregation::shared
        && (trains(row.node) || !column.declaration->is_per_metric))
      shared_[column.name()] = value;
}

void run_metrics::add(const traffic_sent& sent) {
  if (auto last = last_.find(sent.node); last != last_.end()) {
    auto& row = last->second;
    row.bytes_sent = std::max(row.bytes_sent, sent.bytes);
    row.messages_sent = std::max(row.messages_sent, sent.messages);
  } else {
    without_row_.bytes += sent.bytes;
    without_row_.messages += sent.messages;
  }
}

metric_aggregate
run_metrics::final_values(std::span<const node_id> excluded) const {
  auto rows = std::ranges::to<std::vector>(std::views::values(last_));
  auto result = aggregate(rows, excluded);
  for (const auto& [name, value] : shared_)
    result.columns[name] = {value, value, value};
  return result;
}

traffic_counters run_metrics::total_traffic() const {
  auto result = without_row_;
  for (const auto& [node, row] : last_) {
    result.bytes += row.bytes_sent;
    result.messages += row.messages_sent;
  }
  return result;
}

metric_aggregate
run_metrics::aggregate(std::span<const metrics_row> rows,
                       std::span<const node_id> excluded) const {
  metric_aggregate result;
  std::map<std::string, totals_by_role> totals;
  for (const auto& row : rows) {
    result.time = std::max(result.time, row.time);
    for (const auto& [column, value] : column_values(row)) {
      const auto& declared = *column.declaration;
      if (declared.is_per_metric
          && declared.aggregation != column_aggregation::shared)
        result.names.insert(column.metric);
      auto& entry = totals[column.name()];
      entry.declaration = &declared;
      // An excluded node still decides which role counts. The scores of clients
      // must not stand in for those of a lost server, for example.
      auto& own = trains(row.node) ? entry.training : entry.servers;
      if (!own)
        own.emplace();
      if (!std::ranges::binary_search(excluded, row.node))
        *own += column_totals{column, row, value};
    }
  }
  for (const auto& [name, entry] : totals)
    if (auto selected = entry.selected(); !selected.empty())
      result.columns[name]
        = selected.statistics(aggregation_of(*entry.declaration));
  return result;
}

std::map<int64_t, metric_aggregate>
run_metrics::by_position(std::vector<metrics_row> rows) const {
  // Sum in the order of the nodes, so that the last point has the same bits as
  // the final metrics.
  std::ranges::stable_sort(rows, {}, &metrics_row::node);
  std::map<int64_t, std::vector<metrics_row>> evaluations;
  for (auto& row : rows)
    evaluations[row.position].push_back(std::move(row));
  std::map<int64_t, metric_aggregate> result;
  for (const auto& [position, own] : evaluations)
    result[position] = aggregate(own);
  return result;
}

} // namespace caps
