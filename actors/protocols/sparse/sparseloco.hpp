#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// SparseLoCo (Sarfi et al., "Communication efficient LLM pre-training with
/// SparseLoCo", 2025). After H local steps from the shared parameters a to w, a
/// node sends the largest elements of each chunk of its error buffer e,
/// quantized (see `chunked_top_k`):
///
///     e <- beta e + (a - w),  q = quantize(top_k(e)),  e <- e - q
///     w, a <- a - outer_lr mean q
///
/// H and beta are the options `local_steps` and `error_decay`. The buffer
/// replaces DiLoCo's outer momentum. As in the authors' code, the mean of an
/// element is over the nodes that sent it; the paper divides by n. All replicas
/// are identical after a round. A late joiner starts with e = 0.
///
/// Cost per node and H steps: an all-gather of n - 1 messages. Each has 12 bits
/// of index and `bits` bits of value per element sent from a 64 x 64 chunk, and
/// 2^bits levels per tensor. The indices are not entropy-coded.
std::unique_ptr<protocol_factory> sparseloco();

} // namespace caps
