#pragma once

// The random graphs that `topology.kind` can select. They draw from a seeded
// stream, so the same scenario always gets the same graph. Each is resampled
// until it is connected.

#include "runtime/scenario/topology/graph.hpp"

#include <memory>

namespace caps {

/// An Erdos-Renyi graph G(n, p).
std::unique_ptr<topology_factory> erdos_renyi();

/// A connected random graph in which all nodes have the same degree.
std::unique_ptr<topology_factory> random_regular();

/// A ring lattice with randomly rewired edges (Watts and Strogatz, "Collective
/// dynamics of small-world networks", Nature 1998).
std::unique_ptr<topology_factory> small_world();

} // namespace caps
