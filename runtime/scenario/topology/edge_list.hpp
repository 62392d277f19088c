#pragma once

#include "runtime/scenario/topology/graph.hpp"

#include <memory>

namespace caps {

/// A graph whose edges are listed in the scenario, or in a file in the format
/// of NetworkX's `write_edgelist`: per line two node ids and optional
/// attributes, separated by whitespace or commas; `#` starts a comment. As in
/// decentralizepy, the file may start with the node count. A list in which
/// every edge has its reverse is an undirected graph. Errors in the file are
/// reported with their line.
std::unique_ptr<topology_factory> edge_list();

} // namespace caps
