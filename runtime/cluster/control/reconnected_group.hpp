#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/control/process_group.hpp"

namespace caps {

/// Connects a new head to the remote worker processes listed in `order` after
/// failover. Failures are then detected only through closed connections, and
/// processes cannot be restarted.
process_group reconnect_process_group(const launch_spec& order);

} // namespace caps
