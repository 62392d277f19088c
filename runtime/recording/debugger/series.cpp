// Reads the curves of metrics, event columns and protocol state from a
// recording, for the plots of the command-line debugger.

#include "runtime/recording/debugger/series.hpp"

#include "actors/observation/metric_columns.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "runtime/recording/format/metric_reader.hpp"
#include "runtime/recording/format/near_miss.hpp"
#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

namespace caps {

namespace {

/// In the order of `plot_axis`.
constexpr std::array<std::string_view, 3> axis_names{"time", "step", "epoch"};

/// Numeric event columns. NULL values produce no point. "waited" is not stored,
/// but computed from the timeline.
constexpr std::array plottable_event_columns{"loss", "norm", "staleness",
                                             "bytes", "waited"};

/// Limit per node; more points add no visible detail.
constexpr size_t points_max = 4096;

/// Collects points and averages adjacent pairs whenever the limit is reached.
/// A mean is placed at its last point, so that no value appears early.
class series_downsampler {
public:
  void add(plot_point point) {
    open_.x = point.x;
    open_.y += point.y;
    if (++open_count_ < width_)
      return;
    close();
    if (points_.size() < points_max)
      return;
    for (size_t i = 0; i + 1 < points_.size(); i += 2)
      points_[i / 2]
        = {points_[i + 1].x, (points_[i].y + points_[i + 1].y) / 2};
    points_.resize(points_.size() / 2);
    width_ *= 2;
  }

  std::vector<plot_point> points() && {
    if (open_count_ > 0)
      close();
    return std::move(points_);
  }

private:
  void close() {
    auto n = static_cast<double>(open_count_);
    points_.push_back({open_.x, open_.y / n});
    open_ = {};
    open_count_ = 0;
  }

  std::vector<plot_point> points_;
  /// Input points per output point.
  size_t width_ = 1;
  plot_point open_;
  size_t open_count_ = 0;
};

/// Calls `add(node, x, y)` for each value of a metric.
void read_metric_points(recording_file& file, const std::string& name,
                        plot_axis axis, const auto& add) {
  for (metric_reader metrics{file, name}; auto metric = metrics.next();) {
    auto count = axis == plot_axis::step ? metric->step : metric->position;
    if (axis == plot_axis::time)
      add(metric->node, metric->seconds(), metric->value);
    else if (count)
      add(metric->node, static_cast<double>(*count), metric->value);
  }
}

/// Calls `add(node, x, y)` for each value in a column of the events.
void read_event_points(recording_file& file, const std::string& column,
                       plot_axis axis, const auto& add) {
  if (axis == plot_axis::epoch)
    throw input_error(
      fmt::format("events have no epoch: plot {} over time or step", column));
  auto is_wait = column == "waited";
  if (is_wait)
    file.load_waits();
  query rows{
    file, fmt::format("SELECT destination, {}, {} FROM event ORDER BY sequence",
                      axis == plot_axis::time ? "time / 1e9" : "node_step",
                      is_wait ? "wait_seconds(sequence)" : column)};
  while (rows.next())
    if (auto x = rows.real(1))
      add(rows.integer(0).value_or(-1), *x, rows.real(2));
}

/// Groups the finite points that `read(add)` passes to `add(node, x, y)`.
std::vector<series> collect_series(const std::vector<int64_t>& nodes,
                                   const auto& read) {
  std::map<int64_t, series_downsampler> by_node;
  auto add = [&](int64_t node, double x, const std::optional<double>& y) {
    auto wanted = nodes.empty() || std::ranges::contains(nodes, node);
    if (wanted && y && std::isfinite(x) && std::isfinite(*y))
      by_node[node].add({x, *y});
  };
  read(add);
  std::vector<series> result;
  for (auto& [node, points] : by_node)
    result.push_back({node, std::move(points).points()});
  return result;
}

} // namespace

plot_axis parse_plot_axis(std::string_view text) {
  auto found = std::ranges::find(axis_names, text);
  if (found == axis_names.end())
    throw input_error(
      fmt::format("unknown axis '{}': expected time, step or epoch", text));
  return static_cast<plot_axis>(found - axis_names.begin());
}

std::string_view label_of(plot_axis axis) {
  return axis == plot_axis::time ? "time (s)"
                                 : axis_names[std::to_underlying(axis)];
}

std::vector<std::string> series_names(const recording_file& file) {
  auto result = file.metrics();
  for (auto name : plottable_event_columns)
    if (!std::ranges::contains(result, name))
      result.emplace_back(name);
  return result;
}

std::vector<std::string>
abbreviate_metrics(const std::vector<std::string>& names) {
  constexpr std::string_view edge_prefix = "edge.";
  std::map<std::string, std::vector<std::string>> families;
  for (const auto& name : names) {
    // The pattern ends at the first dot after the metric's own name. Edge
    // metrics have a dot within that name.
    auto dot
      = name.find('.', name.starts_with(edge_prefix) ? edge_prefix.size() : 0);
    auto is_plain = dot == std::string::npos || parse_metric_column(name);
    families[is_plain ? name : name.substr(0, dot) + ".*"].push_back(name);
  }
  std::vector<std::string> result;
  for (const auto& [pattern, members] : families)
    result.push_back(members.size() == 1 ? members.front() : pattern);
  return result;
}

std::vector<series> read_series(recording_file& file, const std::string& name,
                                plot_axis axis,
                                const std::vector<int64_t>& nodes) {
  auto valid_names = series_names(file);
  if (!std::ranges::contains(valid_names, name))
    throw input_error(fmt::format("unknown metric '{}'{}; known: {}", name,
                                  suggestion_for(name, valid_names),
                                  join(abbreviate_metrics(valid_names))));
  if (axis == plot_axis::epoch && file.report_unit() != progress_unit::epoch)
    throw input_error(
      fmt::format("this run counts {} instead of epochs; use --x step",
                  unit_plural(file.report_unit())));
  return collect_series(nodes, [&](const auto& add) {
    if (std::ranges::contains(file.metrics(), name))
      read_metric_points(file, name, axis, add);
    else
      read_event_points(file, name, axis, add);
  });
}

std::vector<series> state_series(const state_curve& curve, plot_axis axis,
                                 const std::vector<int64_t>& nodes) {
  return collect_series(nodes, [&](const auto& add) {
    for (const auto& point : curve.points)
      add(point.node,
          axis == plot_axis::time ? static_cast<double>(point.time) / 1e9
                                  : static_cast<double>(point.step),
          point.value);
  });
}

} // namespace caps
