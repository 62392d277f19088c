#pragma once

#include "actors/links/exchange_schedule.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/topology/graph.hpp"

#include <utility>

namespace caps {

/// Builds a scenario's topology and exchange plan.
/// @throws input_error if they are invalid, or for keys that the protocol does
///   not use
std::pair<graph, exchange_plan> plan_communication(scenario& x,
                                                   const source_map& places);

/// Applies `reset_unused_keys` to a scenario without building a full plan.
/// @throws input_error like `plan_communication`
void settle(loaded_scenario& loaded);

} // namespace caps
