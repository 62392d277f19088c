#include "runtime/reporting/report/protocol_curves.hpp"

#include "runtime/reporting/report/node_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <ranges>
#include <string>
#include <utility>

namespace caps {

namespace {

/// Wider histograms are rebinned.
constexpr size_t bars_max = 30;

/// Larger values can come only from a corrupt file.
constexpr int64_t staleness_max = int64_t{1} << 48;

/// Uses the waiting time that workers report, or else the idle time derived
/// from events.
void add_waiting(const finished_run& run, const event_statistics& times,
                 std::vector<line_chart>& to) {
  line_chart chart;
  chart.file = "waiting";
  chart.title = "Cumulative waiting time";
  chart.y_label = "time (s)";
  node_points nodes;
  for (const auto& x : run.numbers)
    if (x.name == "waiting_seconds")
      nodes[x.node].push_back({static_cast<double>(x.position), x.value});
  if (nodes.empty()) {
    nodes = times.idle;
    chart.title = "Cumulative idle time (no gradient computation)";
  }
  if (nodes.empty())
    return;
  add_node_lines(run, nodes, chart);
  std::map<double, std::pair<double, double>> sums;
  for (const auto& [node, points] : nodes)
    for (const auto& p : points) {
      sums[p.x].first += p.y;
      ++sums[p.x].second;
    }
  chart_line mean;
  for (const auto& [x, sum] : sums)
    mean.points.push_back({x, sum.first / sum.second});
  add_mean_line(std::move(mean), nodes.size(), chart);
  to.push_back(by_position(std::move(chart), run.unit));
}

void add_staleness(const event_statistics& times, std::vector<line_chart>& to) {
  if (times.mean_staleness.empty())
    return;
  line_chart chart;
  chart.file = "staleness_by_time";
  chart.title = "Staleness by time";
  chart.x_label = "training time (s)";
  chart.y_label = "staleness (updates)";
  chart_line line;
  line.name = "mean of all messages (shaded: min to max)";
  line.points = times.mean_staleness;
  line.range = times.staleness_range;
  chart.lines.push_back(std::move(line));
  to.push_back(std::move(chart));
}

/// Sanitizes a metric name against path traversal; names come from plugins and
/// recordings.
std::string file_name(std::string name) {
  std::ranges::replace_if(
    name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return name;
}

/// Sum and count.
using mean = std::pair<double, double>;
using position_means = std::map<int64_t, mean>;

/// More lines would be indistinguishable.
constexpr size_t lines_max = 12;

/// Merges layers into their parent module ("layer1.0.conv1" and
/// "layer1.0.conv2" into "layer1.0") until few enough lines remain.
std::map<std::string, position_means>
group_by_module(std::map<std::string, position_means> layers) {
  auto depth_of
    = [](const auto& x) { return std::ranges::count(x.first, '.'); };
  while (layers.size() > lines_max) {
    auto depth = std::ranges::max(layers | std::views::transform(depth_of));
    if (depth == 0)
      break;
    std::map<std::string, position_means> parts;
    for (const auto& x : layers) {
      auto length = depth_of(x) == depth ? x.first.rfind('.') : x.first.npos;
      for (const auto& [position, sum] : x.second) {
        auto& all = parts[x.first.substr(0, length)][position];
        all.first += sum.first;
        all.second += sum.second;
      }
    }
    layers = std::move(parts);
  }
  return layers;
}

/// Adds a chart for each remaining protocol metric, with one line per subject,
/// averaged over nodes.
void add_protocol_metric_charts(const finished_run& run,
                                std::vector<line_chart>& to) {
  std::map<std::string, std::map<std::string, position_means>> all;
  for (const auto& x : run.numbers) {
    if (x.name == "waiting_seconds" || x.name == "staleness"
        || x.name == "steps_ahead" || x.name == "server_version")
      continue;
    auto& sum = all[x.name][x.of][x.position];
    sum.first += x.value;
    ++sum.second;
  }
  for (const auto& [name, layers] : all) {
    auto lines = group_by_module(layers);
    line_chart chart;
    chart.file = "protocol_" + file_name(name);
    chart.title = name + ", mean over nodes";
    if (lines.size() < layers.size())
      chart.title += " and the layers of each module";
    std::ranges::replace(chart.title, '_', ' ');
    chart.title[0] = static_cast<char>(
      std::toupper(static_cast<unsigned char>(chart.title[0])));
    chart.y_label = "value";
    if (name.starts_with("bytes"))
      chart.y_scale = axis_scale::bytes;
    if (name.ends_with("_share")) {
      chart.y_scale = axis_scale::percent;
      chart.y_label = "share";
    }
    size_t i = 0;
    for (const auto& [of, positions] : lines) {
      chart_line line;
      line.name = of;
      line.color = i++ % palette_size;
      for (const auto& [position, sum] : positions)
        line.points.push_back(
          {static_cast<double>(position), sum.first / sum.second});
      chart.lines.push_back(std::move(line));
    }
    to.push_back(by_position(std::move(chart), run.unit));
  }
}

} // namespace

std::vector<line_chart> protocol_curves(const finished_run& run,
                                        const event_statistics& times) {
  std::vector<line_chart> result;
  add_waiting(run, times, result);
  add_staleness(times, result);
  add_protocol_metric_charts(run, result);
  return result;
}

std::map<int64_t, int64_t> staleness_counts(const finished_run& run,
                                            const event_statistics& times) {
  auto counts = times.staleness;
  if (counts.empty()) {
    // The counts are cumulative, so use only the last position.
    std::map<std::pair<node_id, std::string>, int64_t> last;
    for (const auto& x : run.numbers)
      if (x.name == "staleness")
        last[{x.node, x.of}] = std::max(last[{x.node, x.of}], x.position);
    for (const auto& x : run.numbers)
      if (x.name == "staleness" && x.position == last[{x.node, x.of}])
        counts[x.at] += static_cast<int64_t>(x.value);
  }
  std::erase_if(counts, [](const auto& x) {
    return x.first < 0 || x.first > staleness_max;
  });
  return counts;
}

std::optional<bar_chart>
staleness_of(const std::map<int64_t, int64_t>& counts) {
  if (counts.empty() || counts.rbegin()->first == 0)
    return std::nullopt;
  double all = 0;
  for (const auto& [staleness, count] : counts)
    all += static_cast<double>(count);
  bar_chart result;
  result.file = "staleness";
  result.title = "Staleness of received messages";
  result.x_label = "staleness (updates)";
  result.y_label = "messages";
  result.y_scale = axis_scale::percent;
  auto range = static_cast<size_t>(counts.rbegin()->first) + 1;
  auto width = static_cast<int64_t>((range + bars_max - 1) / bars_max);
  for (int64_t low = 0; low <= counts.rbegin()->first; low += width) {
    double sum = 0;
    for (auto i = counts.lower_bound(low);
         i != counts.end() && i->first < low + width; ++i)
      sum += static_cast<double>(i->second);
    result.bars.push_back({width == 1
                             ? std::to_string(low)
                             : fmt::format("{}-{}", low, low + width - 1),
                           sum / all});
  }
  return result;
}

} // namespace caps
