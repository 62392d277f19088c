// PDMM-ISVR and ADMM-ISVR (Niwa et al., ICML 2021): decentralized training with
// implicit stochastic variance reduction.

#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// PDMM-ISVR (Niwa et al., ICML 2021): implicit stochastic variance reduction
/// through per-edge dual variables, in rounds of local steps, whose length the
/// `[communication]` schedule sets.
///
/// Cost of each message to a neighbor: one parameter-sized vector.
std::unique_ptr<protocol_factory> pdmm_isvr();

/// ADMM-ISVR: PDMM-ISVR with a running mean of the duals. The reference
/// implementation averages only if the option `piw`, the weight of the duals,
/// is 2; this one always does.
std::unique_ptr<protocol_factory> admm_isvr();

} // namespace caps
