#include "runtime/reporting/report/time_section.hpp"

#include "messages/base/options.hpp"
#include "runtime/reporting/report/gnuplot_figure.hpp"
#include "runtime/reporting/report/markup.hpp"
#include "runtime/reporting/report/page_sections.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

namespace caps {

namespace {

/// The CSS class of each of the `time_parts`.
constexpr std::array<const char*, time_parts.size()> part_colors{
  "f0", "f1", "f2", "f4", "fm"};

constexpr double bar_row_height = 21;

/// The page lists only the busiest links.
constexpr size_t page_links_max = 10;

/// Adds the bars of one node as rows for gnuplot's `boxxyerror`.
void add_bars(gnuplot_figure& figure, const node_time& x, size_t row,
              std::string& rows) {
  double begin = 0;
  for (size_t i = 0; i < time_parts.size(); ++i) {
    auto seconds = x.*time_parts[i].seconds;
    if (seconds <= 0)
      continue;
    auto tooltip
      = fmt::format("{}, {}: {:.4g} s ({:.1f} %)", x.name, time_parts[i].name,
                    seconds, 100 * seconds / x.total());
    rows += fmt::format("{} {} {} {}\n", begin + seconds / 2, row, seconds / 2,
                        figure.color({part_colors[i], tooltip}));
    begin += seconds;
  }
}

report_table load_table(std::span<const link_load> links, std::string title) {
  report_table result{"links",
                      std::move(title),
                      {{"link", "link"},
                       {"capacity", "bytes_per_second"},
                       {"traffic", "bytes"},
                       {"utilization (%)", "utilization"},
                       {"while transferring (%)", "active_utilization"}}};
  for (const auto& x : links)
    result.add({cell_of(x.name),
                {bandwidth_text(x.capacity), to_text(x.capacity), true},
                bytes_cell(x.bytes),
                cell_of(x.utilization, 1, 100),
                cell_of(x.active_utilization, 1, 100)});
  return result;
}

} // namespace

std::string time_figure(const time_breakdown& x, figure_target use) {
  auto shown = overview_of(x);
  auto count = static_cast<double>(shown.size());
  gnuplot_figure figure{
    "Time per node",
    {.width = 490, .height = bar_row_height * count, .left = 124}};
  if (shown.size() <= x.nodes.size())
    figure.subtitle("only the busiest and the most idle nodes");
  double longest = 0;
  std::vector<axis_tick> names;
  std::string rows;
  for (const auto& node : shown) {
    add_bars(figure, node, names.size(), rows);
    names.push_back({static_cast<double>(names.size()), node.name});
    longest = std::max(longest, node.total());
  }
  figure.command("set grid xtics noytics; set yrange [{}:-0.5]", count - 0.5);
  figure.axis('x', {0, longest, axis_scale::linear, 6}, "time (s)");
  figure.ticks('y', names);
  if (!rows.empty())
    figure.plot(
      "{} using 1:2:3:(0.38):4 with boxxyerror linecolor rgb variable",
      figure.data(rows));
  for (size_t i = 0; i < time_parts.size(); ++i)
    figure.legend(
      time_parts[i].name,
      fmt::format("boxes linecolor rgb {}", figure.color({part_colors[i]})));
  return figure.svg(use);
}

report_table time_table(const time_breakdown& x) {
  std::vector<report_column> columns{{"node", "node"}, {"total", "total"}};
  for (auto part : time_parts)
    columns.push_back({part.name, part.name});
  report_table result{"time", "Seconds per node", std::move(columns)};
  for (const auto& node : x.nodes) {
    std::vector row{cell_of(node.name), cell_of(node.total(), 3)};
    for (auto part : time_parts)
      row.push_back(cell_of(node.*part.seconds, 3));
    result.add(std::move(row));
  }
  return result;
}

report_table link_table_of(const time_breakdown& x) {
  return load_table(x.links, "Link utilization");
}

std::string time_section(const time_breakdown& x) {
  std::string result;
  for (const auto& finding : findings_of(x))
    result += fmt::format("<p>{}</p>\n", escaped(finding));
  for (const auto& note : x.notes)
    result += fmt::format("<p class=\"remark\">{}</p>\n", escaped(note));
  if (x.nodes.empty())
    return result;
  auto busiest
    = std::span{x.links}.first(std::min(x.links.size(), page_links_max));
  return result
         + fmt::format(
           "<div class=\"pair\">\n<figure>\n{}</figure>\n<div>\n{}</div>\n"
           "</div>\n{}<p class=\"quiet\">Idle time is split along the chain of "
           "events that ended it. Transfer: transmission, queueing and "
           "retransmission. Latency: propagation delay. Waiting: stragglers "
           "and timeouts. Communication that overlaps with compute does not "
           "count.</p>\n",
           time_figure(x, figure_target::page),
           titled_table(load_table(busiest, "Busiest links")),
           titled_table(time_table(x)));
}

} // namespace caps
