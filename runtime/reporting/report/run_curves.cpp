#include "runtime/reporting/report/run_curves.hpp"

#include "runtime/reporting/outputs/weighted_mean.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/reporting/report/node_lines.hpp"
#include "runtime/reporting/report/protocol_curves.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <utility>

namespace caps {

namespace {

/// Describes the chart of one column of metrics.csv.
struct curve_kind {
  const char* file;
  const char* title;
  const char* label;
  axis_scale scale;
  std::optional<double> (*value)(const metrics_row&);
  /// Whether the value is a mean over training samples.
  bool of_training = false;
};

constexpr std::array curve_kinds{
  curve_kind{"test_accuracy", "Test accuracy", "accuracy", axis_scale::percent,
             [](const metrics_row& x) { return x.test.accuracy; }},
  curve_kind{"test_loss", "Test loss", "loss", axis_scale::linear,
             [](const metrics_row& x) { return x.test.loss; }},
  curve_kind{"train_loss", "Training loss", "loss", axis_scale::linear,
             [](const metrics_row& x) { return x.train.loss; }, true},
  curve_kind{"train_accuracy", "Training accuracy", "accuracy",
             axis_scale::percent,
             [](const metrics_row& x) { return x.train.accuracy; }, true},
  curve_kind{"val_accuracy", "Validation accuracy", "accuracy",
             axis_scale::percent,
             [](const metrics_row& x) { return x.validation.accuracy; }},
  curve_kind{"val_loss", "Validation loss", "loss", axis_scale::linear,
             [](const metrics_row& x) { return x.validation.loss; }},
  curve_kind{"learning_rate", "Learning rate", "rate", axis_scale::logarithmic,
             [](const metrics_row& x) { return x.learning_rate; }},
  curve_kind{"bytes_sent", "Cumulative bytes sent per node", "bytes",
             axis_scale::bytes, [](const metrics_row& x) {
               return std::optional{static_cast<double>(x.bytes_sent)};
             }}};

/// The curves that are also plotted by time and, in comparisons, by bytes sent.
constexpr std::array by_time{&curve_kinds[0], &curve_kinds[1]};

using row_x_coordinate = std::function<double(const metrics_row&)>;

double epoch_of(const metrics_row& x) {
  return static_cast<double>(x.epoch);
}

node_points points_of(const finished_run& run, const curve_kind& kind,
                      const row_x_coordinate& place) {
  node_points result;
  for (const auto& x : run.rows)
    if (auto y = kind.value(x))
      result[x.node].push_back({place(x), *y});
  return result;
}

/// Returns the mean and range over nodes for each epoch, at the nodes' mean x
/// coordinate.
chart_line mean_line(const finished_run& run, const curve_kind& kind,
                     const row_x_coordinate& place) {
  struct sums {
    double x = 0;
    weighted_mean y;
    double count = 0;
    chart_range range;
  };
  std::map<int64_t, sums> epochs;
  for (const auto& row : run.rows) {
    auto y = kind.value(row);
    // A server reports the samples of its workers again.
    if (!y || (kind.of_training && run.is_server(row.node)))
      continue;
    auto& to = epochs[row.epoch];
    to.range.low = to.count == 0 ? *y : std::min(*y, to.range.low);
    to.range.high = to.count == 0 ? *y : std::max(*y, to.range.high);
    to.x += place(row);
    to.y.add(y, kind.of_training ? train_weight(row) : 1);
    ++to.count;
  }
  chart_line result;
  for (auto& [epoch, x] : epochs) {
    x.range.x = x.x / x.count;
    result.points.push_back({x.range.x, *x.y.value()});
    result.range.push_back(x.range);
  }
  return result;
}

/// Plots each node and the mean over nodes.
line_chart curve(const finished_run& run, const curve_kind& kind,
                 const row_x_coordinate& place) {
  line_chart result;
  result.file = kind.file;
  result.title = kind.title;
  result.y_label = kind.label;
  result.y_scale = kind.scale;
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

/// Adds the accuracy of the averaged model.
void add_mean_model(const finished_run& run, const row_x_coordinate& place,
                    line_chart& to) {
  chart_line line;
  line.name = "averaged model";
  line.color = 1;
  if (to.lines.size() > 2)
    line.color = palette_size - 1;
  for (const auto& x : run.rows)
    if (x.mean_model_accuracy && to.lines.size() > 1
        && (line.points.empty() || line.points.back().x < place(x)))
      line.points.push_back({place(x), *x.mean_model_accuracy});
  if (!line.points.empty())
    to.lines.push_back(std::move(line));
}

chart_line consensus_line(const finished_run& run) {
  chart_line result;
  for (const auto& x : run.rows)
    if (x.consensus_distance
        && (result.points.empty() || result.points.back().x < epoch_of(x)))
      result.points.push_back({epoch_of(x), *x.consensus_distance});
  return result;
}

line_chart consensus_chart() {
  line_chart result;
  result.file = "consensus_distance";
  result.title = "Consensus distance";
  result.y_label = "mean distance to the averaged model";
  result.y_scale = axis_scale::logarithmic;
  return by_epoch(std::move(result));
}

void add_consensus(const finished_run& run, std::vector<line_chart>& to) {
  auto line = consensus_line(run);
  auto moves = std::ranges::any_of(
    line.points, [](const chart_point& p) { return p.y != 0; });
  if (moves) {
    auto chart = consensus_chart();
    chart.lines.push_back(std::move(line));
    to.push_back(std::move(chart));
  }
  if (run.rounds.empty())
    return;
  auto rounds = consensus_chart();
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

/// Returns the cumulative bytes sent by all nodes, by epoch.
std::map<int64_t, double> bytes_by_epoch(const finished_run& run) {
  std::map<int64_t, double> result;
  for (const auto& x : run.rows)
    result[x.epoch] += static_cast<double>(x.bytes_sent);
  return result;
}

} // namespace

std::vector<line_chart> curves_of(const finished_run& run,
                                  const event_statistics& times) {
  std::vector<line_chart> result;
  auto time_of = [](const metrics_row& x) { return x.time; };
  for (const auto& kind : curve_kinds) {
    auto accuracy = &kind == &curve_kinds[0];
    auto chart = by_epoch(curve(run, kind, epoch_of));
    if (accuracy)
      add_mean_model(run, epoch_of, chart);
    result.push_back(std::move(chart));
    if (std::ranges::find(by_time, &kind) != by_time.end())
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
  auto names = names_of(runs);
  auto overlay = [&](line_chart chart, auto line_of) {
    for (size_t i = 0; i < runs.size(); ++i) {
      chart_line line = line_of(runs[i]);
      line.name = names[i];
      line.color = i % palette_size;
      chart.lines.push_back(std::move(line));
    }
    if (!chart.empty())
      result.push_back(std::move(chart));
  };
  for (const auto& kind : curve_kinds) {
    line_chart chart;
    chart.file = kind.file;
    chart.title = kind.title;
    chart.y_label = kind.label;
    chart.y_scale = kind.scale;
    overlay(by_epoch(chart), [&](const finished_run& run) {
      return mean_line(run, kind, epoch_of);
    });
    if (std::ranges::find(by_time, &kind) == by_time.end())
      continue;
    overlay(over_time(chart), [&](const finished_run& run) {
      return mean_line(run, kind, [](const metrics_row& x) { return x.time; });
    });
    auto by_bytes = chart;
    by_bytes.file += "_by_bytes";
    by_bytes.title += " by total bytes sent";
    by_bytes.x_label = "bytes";
    by_bytes.x_scale = axis_scale::bytes;
    overlay(by_bytes, [&](const finished_run& run) {
      auto bytes = bytes_by_epoch(run);
      return mean_line(run, kind,
                       [&](const metrics_row& x) { return bytes[x.epoch]; });
    });
  }
  overlay(consensus_chart(), consensus_line);
  return result;
}

} // namespace caps
