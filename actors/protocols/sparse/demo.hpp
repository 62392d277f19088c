#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// DeMo (Peng, Quesnelle and Kingma, "DeMo: decoupled momentum optimization",
/// 2024). Each node keeps a momentum m of its own, and sends only the largest
/// DCT coefficients of each chunk of it (see `chunked_top_k`):
///
///     m <- beta m + lr g,  q = top_k(DCT(m)),  m <- m - IDCT(q)
///     w <- w - lr sign(IDCT(mean q))
///
/// Beta is the option `error_decay`. The mean of a coefficient is over the
/// nodes that sent it. The scenario's optimizer takes the last step, so `sgd`
/// with `weight_decay` is the authors' update. All replicas stay identical. A
/// late joiner starts with m = 0.
///
/// Cost per node and step: an all-gather of n - 1 messages, each with `top_k`
/// values and indices per chunk. An index has 12 bits in a 64 x 64 chunk; the
/// authors' code sends it as int64.
std::unique_ptr<protocol_factory> demo();

} // namespace caps
