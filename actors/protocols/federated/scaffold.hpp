#pragma once

#include "actors/node/protocol.hpp"

#include <memory>

namespace caps {

/// SCAFFOLD (Karimireddy et al., ICML 2020, algorithm 1 with option II):
/// `fedavg` with a correction for the drift of clients toward their own data.
/// The control variate c_i estimates the update direction of client i, and c
/// the mean direction of all clients. A client takes K local steps from the
/// global model x:
///
///     local step:  y = y - lr (g_i(y) + c - c_i)
///     client:      c_i' = c_i - c + (x - y) / (K lr)
///     server:      x = x - outer_lr mean(x - y)
///                  c = c + sum_i p_i (c_i' - c_i)
///
/// K follows from the option `local_steps` or `local_epochs`. p_i is the
/// client's share of all samples, or 1 / N as in the paper with
/// `weighting = "uniform"`. The correction bypasses the client's optimizer, as
/// in NIID-Bench (Li et al. 2022), so c_i estimates that optimizer's direction,
/// including momentum.
std::unique_ptr<protocol_factory> scaffold();

} // namespace caps
