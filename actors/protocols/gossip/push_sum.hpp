#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Stochastic gradient push (SGP: Assran et al. 2019). Push-sum averaging needs
/// no doubly stochastic mixing matrix, so it works on directed graphs. Each
/// node splits its mass (x, y) among itself and its out-neighbors, and computes
/// gradients at x/y. With elastic membership, nodes exchange running sums at
/// every view change, which recover the mass of lost messages
/// (`push_sum_account`).
///
/// Cost per node and exchange: one parameter-sized vector.
std::unique_ptr<protocol_factory> push_sum();

} // namespace caps
