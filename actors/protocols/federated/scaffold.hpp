#pragma once

#include "actors/node/protocol.hpp"

#include <memory>

namespace caps {

/// SCAFFOLD (Karimireddy et al., ICML 2020, algorithm 1 with option II).
/// Control variates c and c_i correct the client drift. After K local steps
/// from x,
///
///     local step:  y = y - lr (g_i(y) + c - c_i)
///     client:      c_i' = c_i - c + (x - y) / (K lr)
///     server:      x = x - outer_lr mean(x - y),  c = c + sum_i p_i (c_i' -
///     c_i)
///
/// where p_i is the client's share of all samples, or 1 / N as in the paper
/// with `weighting = "uniform"`. The correction bypasses the client's
/// optimizer, as in NIID-Bench (Li et al. 2022): c_i estimates that optimizer's
/// direction, including momentum.
std::unique_ptr<protocol_factory> scaffold();

} // namespace caps
