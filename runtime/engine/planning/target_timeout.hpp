#pragma once

#include "actors/links/exchange_schedule.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/topology/graph.hpp"

namespace caps {

/// Lengthens the default of `communication.timeout`, or of `timeout_max` if the
/// timeout is adaptive, by the transfers and stragglers that a node may wait
/// for if the run simulates a large model ([target]). The result becomes part
/// of `scenario`, so that recordings repeat it. Does nothing without a target,
/// or if the key is set.
/// @throws input_error with the source location of an invalid key
void adapt_timeout_to_target(scenario& scenario, const graph& topology,
                             const exchange_schedule& schedule,
                             const source_map& locations);

} // namespace caps
