#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// PDMM-SGD, or edge-consensus learning (Niwa et al., KDD 2020). Every step is
/// a primal-dual update. Neighbors exchange the dual variables of their edge,
/// and also their parameters if the option `rho`, the weight of the proximal
/// term, is above 0.
///
/// Cost of each message to a neighbor: one parameter-sized vector, or two if
/// rho > 0.
std::unique_ptr<protocol_factory> pdmm_sgd();

/// ADMM-SGD: PDMM-SGD with a running mean of the duals.
std::unique_ptr<protocol_factory> admm_sgd();

} // namespace caps
