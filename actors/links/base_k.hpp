#pragma once

#include "actors/links/exchange_schedule.hpp"

namespace caps {

/// Returns the factory of the Base-(k+1) exchange schedule, which tells peers
/// with whom to average after each step. The steps cycle through the graphs of
/// `base_graphs`, in which a node has at most k neighbors. After one cycle (a
/// round), averaging alone would give all nodes the exact mean, unless a node
/// is absent.
std::unique_ptr<exchange_schedule_factory> base_k();

} // namespace caps
