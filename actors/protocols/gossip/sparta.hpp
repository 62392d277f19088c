#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// SPARTA (Beton et al., "Improving the efficiency of distributed training
/// using sparse parameter averaging", 2025). After each local step, all nodes
/// average the same small random subset of the parameters with their neighbors
/// in the topology. The subset is redrawn every step from a shared seed. The
/// other parameters stay local, yet the models remain close.
///
/// Cost per node and step: the configured fraction of a parameter vector per
/// neighbor. Indices are not sent.
std::unique_ptr<protocol_factory> sparta();

} // namespace caps
