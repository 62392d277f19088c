#include "runtime/recording/debugger/series.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <utility>

namespace caps {

namespace {

constexpr std::array axes{std::pair{"time", plot_axis::time},
                          std::pair{"step", plot_axis::step},
                          std::pair{"epoch", plot_axis::epoch}};

/// Numeric event columns. NULL values produce no point.
constexpr std::array plottable_event_columns{"loss", "norm", "staleness",
                                             "bytes"};

/// Limit per node; more points add no visible detail.
constexpr size_t points_max = 4096;

/// Collects points and averages adjacent pairs whenever the limit is reached.
class series_downsampler {
public:
  void add(plot_point x) {
    open_.x += x.x;
    open_.y += x.y;
    if (++open_count_ < width_)
      return;
    close();
    if (points_.size() < points_max)
      return;
    for (size_t i = 0; i + 1 < points_.size(); i += 2)
      points_[i / 2] = {(points_[i].x + points_[i + 1].x) / 2,
                        (points_[i].y + points_[i + 1].y) / 2};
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
    points_.push_back({open_.x / n, open_.y / n});
    open_ = {};
    open_count_ = 0;
  }

  std::vector<plot_point> points_;
  /// Input points per output point.
  size_t width_ = 1;
  plot_point open_;
  size_t open_count_ = 0;
};

bool holds(const auto& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

/// A query for node, x and y.
query points_of(recording_file& file, const std::string& name, plot_axis axis) {
  if (axis == plot_axis::epoch && file.unit() != progress_unit::epoch)
    throw input_error(
      fmt::format("this run counts {} instead of epochs; use --x step",
                  unit_plural(file.unit())));
  if (holds(file.metrics(), name)) {
    auto x = axis == plot_axis::time   ? "time / 1e9"
             : axis == plot_axis::step ? "step"
                                       : "epoch";
    query q{file, fmt::format("SELECT node, {}, value FROM metric WHERE name = "
                              "? ORDER BY id",
                              x)};
    q.bind(name);
    return q;
  }
  if (axis == plot_axis::epoch)
    throw input_error(
      fmt::format("events have no epoch: plot {} over time or step", name));
  return {file, fmt::format(
                  "SELECT destination, {}, {} FROM event ORDER BY "
                  "sequence",
                  axis == plot_axis::time ? "time / 1e9" : "node_step", name)};
}

} // namespace

std::optional<plot_axis> plot_axis_of(std::string_view text) {
  auto i = std::ranges::find(axes, text, [](auto x) { return x.first; });
  if (i == axes.end())
    return std::nullopt;
  return i->second;
}

std::string_view label_of(plot_axis axis) {
  if (axis == plot_axis::time)
    return "time (s)";
  return std::ranges::find(axes, axis, [](auto x) { return x.second; })->first;
}

std::vector<std::string> series_names(const recording_file& file) {
  auto result = file.metrics();
  for (auto name : plottable_event_columns)
    if (!holds(result, name))
      result.emplace_back(name);
  return result;
}

std::vector<series> read_series(recording_file& file, const std::string& name,
                                plot_axis axis,
                                const std::vector<int64_t>& nodes) {
  auto known = series_names(file);
  if (!holds(known, name)) {
    auto close = nearest(name, known);
    throw input_error(fmt::format("unknown metric '{}'{}; known: {}", name,
                                  close.empty() ? ""
                                                : fmt::format(" (did you mean "
                                                              "'{}'?)",
                                                              close),
                                  join(known)));
  }
  std::map<int64_t, series_downsampler> by_node;
  auto q = points_of(file, name, axis);
  while (q.next()) {
    auto node = q.integer(0).value_or(-1);
    auto x = q.real(1);
    auto y = q.real(2);
    auto wanted
      = nodes.empty() || std::ranges::find(nodes, node) != nodes.end();
    if (wanted && x && y && std::isfinite(*x) && std::isfinite(*y))
      by_node[node].add({*x, *y});
  }
  std::vector<series> result;
  for (auto& [node, points] : by_node)
    result.push_back({node, std::move(points).points()});
  return result;
}

} // namespace caps
