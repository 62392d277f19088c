#include "runtime/reporting/report/node_lines.hpp"

#include "runtime/reporting/report/final_metrics.hpp"

#include <utility>

namespace caps {

void add_node_lines(const finished_run& run, const node_points& nodes,
                    line_chart& to) {
  if (nodes.size() > drawn_nodes_max)
    return;
  size_t i = 0;
  for (const auto& [node, points] : nodes) {
    chart_line line;
    if (nodes.size() <= named_nodes_max) {
      line.name = name_of(run, node);
      line.color = i++;
    } else {
      line.name = "nodes";
      line.weight = line_weight::thin;
    }
    line.points = points;
    to.lines.push_back(std::move(line));
  }
}

void add_mean_line(chart_line mean, size_t nodes, line_chart& to) {
  if (nodes < 2)
    return;
  mean.name = "mean of all nodes";
  if (nodes > drawn_nodes_max)
    mean.name += " (shaded: min to max)";
  else
    mean.range.clear();
  mean.in_text_color = true;
  mean.weight = line_weight::mean;
  to.lines.push_back(std::move(mean));
}

line_chart by_position(line_chart x, progress_unit unit) {
  x.x_label = unit_name(unit);
  x.x_scale = axis_scale::whole;
  return x;
}

} // namespace caps
