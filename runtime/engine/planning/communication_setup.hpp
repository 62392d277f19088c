#pragma once

#include "actors/links/exchange_schedule.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/topology/graph.hpp"

#include <utility>

// The planning step that determines each node's neighbors (the topology) and
// after which steps they communicate (the exchange plan).

namespace caps {

/// Builds a scenario's topology and exchange plan. Modifies `scenario`:
/// resolves its communication mode and applies `reset_unused_keys`.
/// @throws input_error if they are invalid, or for keys that the protocol does
///   not use
std::pair<graph, exchange_plan> plan_communication(scenario& scenario,
                                                   const source_map& locations);

/// Resolves a scenario's privacy settings and communication mode, and resets
/// its unused keys in place, as `make_plan` would, but without loading data.
/// The result can be compared with the scenario that a run has saved. Used by
/// studies, chaos tests and conformance tests, and by hosts that approve a run.
/// @throws input_error like `plan_communication`
void normalize_scenario(loaded_scenario& loaded);

} // namespace caps
