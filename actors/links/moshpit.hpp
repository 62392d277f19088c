#pragma once

#include "actors/links/exchange_schedule.hpp"

namespace caps {

/// Returns the factory of the Moshpit exchange schedule (Ryabinin et al.,
/// "Moshpit SGD", NeurIPS 2021). Nodes form a d-dimensional grid and, after
/// step k, average in groups along axis k mod d. They reach exact consensus in
/// d steps if no node is missing. The option `grid_shape` sets the grid, which
/// is 2-D by default. The topology must have the grid's edges, as "hamming"
/// does.
std::unique_ptr<exchange_schedule_factory> moshpit();

} // namespace caps
