#pragma once

#include "runtime/scenario/topology/graph.hpp"

#include <memory>

namespace caps {

/// A graph whose edges are listed in the scenario, or in a file in the format
/// of NetworkX's `write_edgelist`: per line two node ids and optional
/// attributes, separated by whitespace or commas; `#` starts a comment. As in
/// decentralizepy, the file may start with the node count. Errors in the file
/// are reported with their line.
///
/// Edges are undirected, and are listed either all once or all in both
/// directions. With `topology.directed`, the graph is directed unless every
/// edge has its reverse.
std::unique_ptr<topology_factory> edge_list();

} // namespace caps
