#pragma once

#include "actors/links/ring_layout.hpp"
#include "actors/links/ring_path.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/topology/graph.hpp"

// Orders the nodes of a ring all-reduce, so that the ring crosses slow links
// rarely.

namespace caps {

struct run_plan;

/// Arranges the nodes as `protocol_factory::ring` asks. Hosts without a
/// [[site]] count as sites of their own. Returns the default layout for a
/// protocol that forms no ring.
/// @throws input_error if the scenario cannot meet these requirements
ring_layout plan_ring(const scenario& scenario, const source_map& locations);

/// Returns the directed ring of all nodes, with the edges of a hierarchical
/// all-reduce if the layout has sites.
graph ring_graph(const ring_layout& layout, int64_t nodes);

/// Returns the links of the plan's ring, or null if it has no flat ring.
std::shared_ptr<ring_path> path_of_ring(const run_plan& plan);

/// Returns the plan's `exchange_plan::condensed_ring`.
std::shared_ptr<const ring_path> plan_condensed_ring(const run_plan& plan);

} // namespace caps
