#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Decentralized SGD (D-PSGD: Lian et al. 2017, algorithm 1). In each step,
/// node i averages its parameters x_i with those of its neighbors, using the
/// mixing weights W_ij, and applies its gradient g_i at x_i. The option `mix`
/// selects the order. With plain SGD:
///
///     before_step:  x_i = sum_j W_ij x_j - lr g_i          Lian et al.
///     fresh:        x_i = sum_j W_ij (x_j - lr g_j)        adapt, then combine
///     last:         x_i = sum_j W_ij x_j - W_ii lr g_i     Niwa et al.
///
/// Except with `fresh`, the x_j travel while the gradient is computed. If a
/// neighbor has sent nothing since the last update, `last` uses its previous
/// message again. The other two give that neighbor's weight to the node itself.
///
/// With a `compressor`, mixing follows CHOCO-SGD; see `replica_codec`.
///
/// Cost of each message to a neighbor: one parameter vector, optionally
/// compressed.
std::unique_ptr<protocol_factory> dsgd();

} // namespace caps
