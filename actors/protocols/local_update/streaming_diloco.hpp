#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Streaming DiLoCo (Douillard et al., "Streaming DiLoCo with overlapping
/// communication: towards a distributed free lunch", 2025). It spreads DiLoCo's
/// traffic over the round by splitting the parameters into P fragments.
/// Fragment p, counted from 0, is first synchronized after (p + 1) H / P steps,
/// and then every H steps. Nodes keep training their local parameters w during
/// its all-reduce:
///
///     after t steps        start to all-reduce delta_p = theta_p - w_p
///     after t + overlap    theta_p = outer(theta_p, mean of delta_p)
///                          w_p = mix w_p + (1 - mix) theta_p
///
/// P and H are the options `fragments` and `local_steps`; `overlap` and `mix`
/// are options too. All nodes have the same outer parameters theta, which are
/// evaluated and saved. The last round of each fragment extends to the end of
/// the run, so that no progress is lost.
///
/// Cost per node and H steps: 2 (n - 1) / n parameter vectors.
std::unique_ptr<protocol_factory> streaming_diloco();

} // namespace caps
