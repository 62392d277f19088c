#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Streaming DiLoCo (Douillard et al., "Streaming DiLoCo with overlapping
/// communication: towards a distributed free lunch", 2025). The parameters are
/// split into P fragments. Fragment p is synchronized after the steps
/// (p + 1) H / P, H more, and so on. Nodes keep training during its all-reduce:
///
///     after t steps        start to all-reduce delta_p = theta_p - w_p
///     after t + overlap    theta_p = outer(theta_p, mean of delta_p)
///                          w_p = mix w_p + (1 - mix) theta_p
///
/// All nodes have the same theta, which is evaluated and saved. The last round
/// of each fragment extends to the end of the run, so that no progress is lost.
///
/// Cost per node and H steps: 2 (n - 1) / n parameter vectors.
std::unique_ptr<protocol_factory> streaming_diloco();

} // namespace caps
