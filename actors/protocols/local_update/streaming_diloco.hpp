#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Streaming DiLoCo (Douillard et al., "Streaming DiLoCo with overlapping
/// communication: towards a distributed free lunch", 2025). The parameters are
/// split into fragments, each synchronized every H steps at its own offset. The
/// server of fragment p takes an outer step on the workers' pseudo-gradients.
/// Workers keep training and merge the result `overlap` steps later:
///
///     after t steps        push delta_p = theta_p - w_p
///                          theta_p = outer(theta_p, mean of delta_p)
///     after t + overlap    w_p = mix w_p + (1 - mix) theta_p
///
/// Each theta_p lives on one server, so dropped messages and quantization do
/// not make workers drift apart.
///
/// The cost is that of DiLoCo with servers, sent one fragment at a time.
std::unique_ptr<protocol_factory> streaming_diloco();

} // namespace caps
