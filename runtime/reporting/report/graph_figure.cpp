#include "runtime/reporting/report/graph_figure.hpp"

#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numbers>

namespace caps {

namespace {

constexpr double graph_width = 640;
constexpr double graph_top = 40;
constexpr double graph_height = 420;
constexpr double middle_x = graph_width / 2;
constexpr double middle_y = graph_top + (graph_height - graph_top) / 2;

/// More edge labels would overlap.
constexpr size_t edge_labels_max = 36;

struct place {
  double x = 0;
  double y = 0;
};

double radius_for(size_t nodes) {
  return nodes <= 16 ? 17 : nodes <= 30 ? 12 : nodes <= 64 ? 8 : 4;
}

std::vector<place> grid_node_positions(size_t nodes, size_t columns) {
  std::vector<place> result;
  auto rows = (nodes + columns - 1) / columns;
  auto apart = [](double room, size_t count) {
    return count > 1 ? std::min(room / static_cast<double>(count - 1), 110.)
                     : 0.;
  };
  auto dx = apart(graph_width - 120, columns);
  auto dy = apart(graph_height - graph_top - 70, rows);
  for (size_t i = 0; i < nodes; ++i) {
    auto of_middle = [](size_t k, size_t count, double step) {
      return (static_cast<double>(k) - static_cast<double>(count - 1) / 2)
             * step;
    };
    result.push_back({middle_x + of_middle(i % columns, columns, dx),
                      middle_y + of_middle(i / columns, rows, dy)});
  }
  return result;
}

/// Places nodes on a ring, starting at the top, and central nodes on a small
/// inner ring.
std::vector<place>
circular_node_positions(const std::vector<graph_figure::node>& nodes) {
  auto central = static_cast<size_t>(
    std::ranges::count(nodes, true, &graph_figure::node::central));
  auto outer = nodes.size() - central;
  auto wide = outer > 12;
  size_t in_middle = 0, on_rim = 0;
  std::vector<place> result;
  for (const auto& node : nodes) {
    auto count = static_cast<double>(node.central ? central : outer);
    auto i = static_cast<double>(node.central ? in_middle++ : on_rim++);
    auto angle = 2 * std::numbers::pi * i / count - std::numbers::pi / 2;
    auto ry = node.central ? (central > 1 ? 46. : 0.) : 158.;
    auto rx = node.central ? ry : wide ? 270. : 190.;
    result.push_back(
      {middle_x + rx * std::cos(angle), middle_y + ry * std::sin(angle)});
  }
  return result;
}

/// Returns a straight path, or an arc that avoids the nodes in between.
std::string line_between(const place& from, const place& to, bool curved) {
  auto result = fmt::format("M{} {}", coordinate(from.x), coordinate(from.y));
  if (curved)
    result += fmt::format(
      "Q{} {} ", coordinate((from.x + to.x) / 2 - 0.3 * (to.y - from.y)),
      coordinate((from.y + to.y) / 2 + 0.3 * (to.x - from.x)));
  else
    result += "L";
  return result + fmt::format("{} {}", coordinate(to.x), coordinate(to.y));
}

/// Whether other grid nodes lie between the endpoints, as for the wraparound
/// edges of a torus.
bool passes_through_nodes(const graph_figure::edge& x, size_t columns) {
  if (columns == 0)
    return false;
  auto low = std::min(x.from, x.to);
  auto high = std::max(x.from, x.to);
  auto same_row = low / columns == high / columns;
  auto same_column = low % columns == high % columns;
  return (same_row && high - low > 1) || (same_column && high - low > columns);
}

std::string draw_edge(const graph_figure::edge& x, const place& from,
                      const place& to, double radius, bool curved) {
  auto length = std::hypot(to.x - from.x, to.y - from.y);
  if (length == 0)
    return "";
  auto ux = (to.x - from.x) / length;
  auto uy = (to.y - from.y) / length;
  auto result = fmt::format(
    "<g><title>{}</title><path class=\"edge\" stroke-width=\"{}\" "
    "d=\"{}\"/>",
    escaped(x.about), coordinate(0.8 + 3.2 * x.strength),
    line_between(from, to, curved));
  if (!x.bidirectional) {
    auto tip_x = to.x - ux * (radius + 1);
    auto tip_y = to.y - uy * (radius + 1);
    auto size = std::min(9., radius);
    result += fmt::format("<path class=\"arrow\" d=\"M{} {}L{} {}L{} {}Z\"/>",
                          coordinate(tip_x), coordinate(tip_y),
                          coordinate(tip_x - size * (ux + 0.5 * uy)),
                          coordinate(tip_y - size * (uy - 0.5 * ux)),
                          coordinate(tip_x - size * (ux - 0.5 * uy)),
                          coordinate(tip_y - size * (uy + 0.5 * ux)));
  }
  return result + "</g>\n";
}

/// In dense graphs, moves the label off the midpoint, where many edges cross.
std::string draw_edge_label(const graph_figure::edge& x, const place& from,
                            const place& to, bool crowded) {
  auto along = !x.bidirectional ? 0.62 : crowded ? 0.3 : 0.5;
  return svg_text(from.x + along * (to.x - from.x),
                  from.y + along * (to.y - from.y) + 4, x.label, "middle",
                  "small halo");
}

std::string draw_node(const graph_figure::node& x, const place& at,
                      double radius) {
  auto result = fmt::format(
    "<g><title>{}</title><circle class=\"node f{}{}\" cx=\"{}\" cy=\"{}\" "
    "r=\"{}\"/>",
    escaped(x.about), x.color, x.gone ? " gone" : "", coordinate(at.x),
    coordinate(at.y), coordinate(radius));
  if (radius >= 8)
    result += svg_text(at.x, at.y + 4, x.label, "middle",
                       x.gone         ? "small"
                       : radius >= 12 ? "on"
                                      : "small on");
  return result + "</g>\n";
}

} // namespace

std::string graph_figure::svg(figure_target use) const {
  auto result = svg_begin(graph_width, graph_height, title, use)
                + svg_text(12, 20, shortened(title, 74), "start", "title");
  auto at = columns > 0 ? grid_node_positions(nodes.size(), columns)
                        : circular_node_positions(nodes);
  auto radius = radius_for(nodes.size());
  for (const auto& x : edges)
    result += draw_edge(x, at[x.from], at[x.to], radius,
                        passes_through_nodes(x, columns));
  if (edges.size() <= edge_labels_max)
    for (const auto& x : edges)
      if (!x.label.empty())
        result += draw_edge_label(x, at[x.from], at[x.to],
                                  edges.size() > nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i)
    result += draw_node(nodes[i], at[i], radius);
  return result + std::string{svg_end};
}

} // namespace caps
