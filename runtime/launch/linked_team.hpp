#pragma once

#include "runtime/launch/join_order.hpp"
#include "runtime/launch/team.hpp"

namespace caps {

/// Connects a new head to the remote worker processes listed in `order` after
/// failover. Failures are then detected only through closed connections, and
/// processes cannot be restarted.
process_group reconnect_process_group(const launch_spec& order);

} // namespace caps
