#pragma once

#include "runtime/reporting/report/figure_style.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace caps {

/// A node-link diagram that renders to SVG.
struct graph_figure {
  struct node {
    std::string label;
    /// Tooltip.
    std::string about;
    /// Palette index, less than `palette_size`.
    size_t color = 0;
    /// Draw the node faded, as no longer a member.
    bool gone = false;
    /// Place the node at the center instead of on the outer ring.
    bool central = false;
  };

  struct edge {
    size_t from = 0;
    size_t to = 0;
    /// If false, the edge has an arrowhead.
    bool bidirectional = true;
    /// Drawn beside the edge; may be empty.
    std::string label;
    std::string about;
    /// Line width, from 0 (thin) to 1 (thick).
    double strength = 0;
  };

  /// Larger graphs are illegible.
  static constexpr size_t nodes_max = 500;
  static constexpr size_t edges_max = 3000;

  std::string file;
  std::string title;
  std::vector<node> nodes;
  std::vector<edge> edges;
  /// Columns of a grid layout; 0 for a circular layout.
  size_t columns = 0;

  std::string svg(figure_target use) const;
};

} // namespace caps
