#pragma once

#include <cstdint>

// The ids of nodes, for code that needs neither the message types nor CAF.

namespace caps {

/// Zero-based index of a node in a run.
using node_id = int32_t;

/// The id used for actors that are not nodes, such as the coordinator and
/// evaluator.
constexpr node_id no_node = -1;

} // namespace caps
