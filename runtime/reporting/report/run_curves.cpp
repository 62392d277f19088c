#include "runtime/reporting/report/run_curves.hpp"

#include "runtime/reporting/outputs/metric_aggregate.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/reporting/report/node_lines.hpp"
#include "runtime/reporting/report/protocol_curves.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace caps {

namespace {

/// Describes the chart of one column of metrics.csv.
struct curve_kind {
  std::string file;
  std::string title;
  std::string label;
  axis_scale scale;
  /// Returns the set that contains `metric`.
  std::function<metric_set(const metrics_row&)> values;
  std::string metric;
  /// Whether the value is a mean over training samples.
  bool of_training = false;
  /// Whether the averaged model has this metric too.
  bool has_mean_model = false;
  /// Whether it is also plotted by time and, in comparisons, by bytes sent.
  bool by_cost = false;

  std::optional<double> value(const metrics_row& x) const {
    return values(x).get(metric);
  }

  line_chart empty_chart() const {
    return {file, title, "", label, axis_scale::linear, scale, {}};
  }
};

curve_kind metric_curve(const char* file_prefix, const char* title_prefix,
                        metric_set metrics_row::* split,
                        const std::string& metric) {
  auto label = metric_format{metric}.label;
  return {.file = file_prefix + metric_file_stem(label),
          .title = title_prefix + label,
          .label = label,
          .scale = metric == accuracy_metric ? axis_scale::percent
                                             : axis_scale::linear,
          .values = split,
          .metric = metric,
          .of_training = split == &metrics_row::train,
          .has_mean_model = split == &metrics_row::test};
}

curve_kind test_curve(const std::string& metric, bool by_cost) {
  auto result = metric_curve("test_", "Test ", &metrics_row::test, metric);
  result.by_cost = by_cost;
  return result;
}

/// Lists the charts of all metrics in `runs`, starting with the primary ones.
std::vector<curve_kind> curve_kinds(std::span<const finished_run> runs) {
  metric_names primary, all;
  for (const auto& run : runs) {
    metric_aggregate metrics;
    for (const auto& row : run.rows)
      metrics.add(row);
    primary.insert(run.selection.primary(metrics.names).name);
    all.merge(metrics.names);
  }
  std::vector<curve_kind> result;
  for (const auto& name : primary)
    result.push_back(test_curve(name, true));
  for (const auto& name : all)
    if (!primary.contains(name))
      result.push_back(test_curve(name, name == loss_metric));
  for (const auto& name : all)
    result.push_back(
      metric_curve("train_", "Training ", &metrics_row::train, name));
  for (const auto& name : all)
    result.push_back(
      metric_curve("val_", "Validation ", &metrics_row::validation, name));
  result.push_back({"learning_rate", "Learning rate", "rate",
                    axis_scale::logarithmic, progress_values, "learning_rate"});
  result.push_back({"bytes_sent", "Cumulative bytes sent per node", "bytes",
                    axis_scale::bytes, progress_values, "bytes_sent"});
  return result;
}

using row_x_coordinate = std::function<double(const metrics_row&)>;

row_x_coordinate position_axis(const finished_run& run, progress_unit unit) {
  return [scale = position_scale(run, unit)](const metrics_row& x) {
    return static_cast<double>(x.position * scale);
  };
}

node_points points_of(const finished_run& run, const curve_kind& kind,
                      const row_x_coordinate& place) {
  node_points result;
  for (const auto& x : run.rows)
    if (auto y = kind.value(x))
      result[x.node].push_back({place(x), *y});
  return result;
}

/// Returns the mean and range over nodes for each evaluation, at the nodes'
/// mean x coordinate.
chart_line mean_line(const finished_run& run, const curve_kind& kind,
                     const row_x_coordinate& place) {
  struct sums {
    double x = 0;
    metric_statistics y;
    double count = 0;
    chart_range range;
  };
  std::map<int64_t, sums> positions;
  for (const auto& row : run.rows) {
    auto y = kind.value(row);
    // A server reports the samples of its workers again.
    if (!y || (kind.of_training && run.is_server(row.node)))
      continue;
    auto& to = positions[row.position];
    to.range.low = to.count == 0 ? *y : std::min(*y, to.range.low);
    to.range.high = to.count == 0 ? *y : std::max(*y, to.range.high);
    to.x += place(row);
    to.y.add(kind.values(row), kind.of_training ? train_weight(row) : 1);
    ++to.count;
  }
  chart_line result;
  for (auto& [position, x] : positions) {
    x.range.x = x.x / x.count;
    result.points.push_back({x.range.x, *x.y.mean().get(kind.metric)});
    result.range.push_back(x.range);
  }
  return result;
}

/// Plots each node and the mean over nodes.
line_chart curve(const finished_run& run, const curve_kind& kind,
                 const row_x_coordinate& place) {
  auto result = kind.empty_chart();
  auto nodes = points_of(run, kind, place);
  add_node_lines(run, nodes, result);
  add_mean_line(mean_line(run, kind, place), nodes.size(), result);
  return result;
}

line_chart over_time(line_chart x) {
  x.file += "_by_time";
  x.title += " by time";
  x.x_label = "training time (s)";
  return x;
}

/// Adds a metric of the averaged model.
void add_mean_model(const finished_run& run, const std::string& metric,
                    const row_x_coordinate& place, line_chart& to) {
  chart_line line;
  line.name = "averaged model";
  line.color = 1;
  if (to.lines.size() > 2)
    line.color = palette_size - 1;
  for (const auto& x : run.rows)
    if (auto y = x.mean_model.get(metric);
        y && to.lines.size() > 1
        && (line.points.empty() || line.points.back().x < place(x)))
      line.points.push_back({place(x), *y});
  if (!line.points.empty())
    to.lines.push_back(std::move(line));
}

chart_line consensus_line(const finished_run& run, progress_unit unit) {
  auto position_of = position_axis(run, unit);
  chart_line result;
  for (const auto& x : run.rows)
    if (x.consensus_distance
        && (result.points.empty() || result.points.back().x < position_of(x)))
      result.points.push_back({position_of(x), *x.consensus_distance});
  return result;
}

line_chart consensus_chart(progress_unit unit) {
  line_chart result;
  result.file = "consensus_distance";
  result.title = "Consensus distance";
  result.y_label = "mean distance to the averaged model";
  result.y_scale = axis_scale::logarithmic;
  return by_position(std::move(result), unit);
}

void add_consensus(const finished_run& run, std::vector<line_chart>& to) {
  auto line = consensus_line(run, run.unit);
  auto moves = std::ranges::any_of(
    line.points, [](const chart_point& p) { return p.y != 0; });
  if (moves) {
    auto chart = consensus_chart(run.unit);
    chart.lines.push_back(std::move(line));
    to.push_back(std::move(chart));
  }
  if (run.rounds.empty())
    return;
  auto rounds = consensus_chart(run.unit);
  rounds.file += "_by_round";
  rounds.title += " by round";
  rounds.x_label = "step";
  chart_line by_round;
  for (const auto& x : run.rounds)
    by_round.points.push_back(
      {static_cast<double>(x.step), x.consensus_distance});
  rounds.lines.push_back(std::move(by_round));
  to.push_back(std::move(rounds));
}

/// Returns the cumulative bytes sent by all nodes, by position.
std::map<int64_t, double> bytes_by_position(const finished_run& run) {
  std::map<int64_t, double> result;
  for (const auto& x : cost_rows(run))
    result[x.position] += static_cast<double>(x.bytes_sent);
  return result;
}

/// Adds `chart` with one line per run, unless it would be empty.
void add_overlay(std::span<const finished_run> runs, line_chart chart,
                 const std::function<chart_line(const finished_run&)>& line_of,
                 std::vector<line_chart>& to) {
  auto names = names_of(runs);
  for (size_t i = 0; i < runs.size(); ++i) {
    auto line = line_of(runs[i]);
    line.name = names[i];
    line.color = i % palette_size;
    chart.lines.push_back(std::move(line));
  }
  if (!chart.empty())
    to.push_back(std::move(chart));
}

void add_overlays(std::span<const finished_run> runs, const curve_kind& kind,
                  std::vector<line_chart>& to) {
  auto overlay = [&](line_chart chart, auto line_of) {
    add_overlay(runs, std::move(chart), line_of, to);
  };
  auto unit = common_unit(runs);
  overlay(by_position(kind.empty_chart(), unit), [&](const finished_run& run) {
    return mean_line(run, kind, position_axis(run, unit));
  });
  if (!kind.by_cost)
    return;
  overlay(over_time(kind.empty_chart()), [&](const finished_run& run) {
    return mean_line(run, kind, [](const metrics_row& x) { return x.time; });
  });
  auto by_bytes = kind.empty_chart();
  by_bytes.file += "_by_bytes";
  by_bytes.title += " by total bytes sent";
  by_bytes.x_label = "bytes";
  by_bytes.x_scale = axis_scale::bytes;
  overlay(by_bytes, [&](const finished_run& run) {
    auto bytes = bytes_by_position(run);
    return mean_line(run, kind,
                     [&](const metrics_row& x) { return bytes[x.position]; });
  });
}

} // namespace

std::vector<line_chart> curves_of(const finished_run& run,
                                  const event_statistics& times) {
  std::vector<line_chart> result;
  auto position_of = position_axis(run, run.unit);
  auto time_of = [](const metrics_row& x) { return x.time; };
  for (const auto& kind : curve_kinds({&run, 1})) {
    auto chart = by_position(curve(run, kind, position_of), run.unit);
    if (kind.has_mean_model)
      add_mean_model(run, kind.metric, position_of, chart);
    result.push_back(std::move(chart));
    if (kind.by_cost)
      result.push_back(over_time(curve(run, kind, time_of)));
  }
  add_consensus(run, result);
  for (auto& x : protocol_curves(run, times))
    result.push_back(std::move(x));
  std::erase_if(result, [](const line_chart& x) { return x.empty(); });
  return result;
}

std::vector<line_chart> overlaid_curves(std::span<const finished_run> runs) {
  std::vector<line_chart> result;
  for (const auto& kind : curve_kinds(runs))
    add_overlays(runs, kind, result);
  auto unit = common_unit(runs);
  auto line_of
    = [unit](const finished_run& run) { return consensus_line(run, unit); };
  add_overlay(runs, consensus_chart(unit), line_of, result);
  return result;
}

std::vector<line_chart> overlaid_test_curves(std::span<const finished_run> runs,
                                             const std::string& metric) {
  std::vector<line_chart> result;
  add_overlays(runs, test_curve(metric, true), result);
  return result;
}

} // namespace caps
