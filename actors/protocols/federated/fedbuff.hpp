#pragma once

#include "actors/node/protocol.hpp"

#include <memory>

namespace caps {

/// FedBuff (Nguyen et al., AISTATS 2022, algorithm 1): buffered asynchronous
/// aggregation. A fixed number of clients train at any time. After every K
/// uploads with staleness tau_i (section 5), the server steps along
///
///     1 / K sum_i (x_i - y_i) / (1 + tau_i)^staleness_exponent
///
/// where x_i is the global model that client i started from.
std::unique_ptr<protocol_factory> fedbuff();

} // namespace caps
