#pragma once

#include "actors/links/exchange_schedule.hpp"

namespace caps {

/// Returns the factory of the Base-(k+1) exchange schedule: step s uses graph s
/// of `base_graphs`. One round reaches exact consensus if no node is missing.
std::unique_ptr<exchange_schedule_factory> base_k();

} // namespace caps
