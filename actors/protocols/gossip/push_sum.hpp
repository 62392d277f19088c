#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Stochastic gradient push (SGP: Assran et al. 2019). Push-sum averaging needs
/// no doubly stochastic mixing matrix, so it works on directed graphs. Each
/// node splits its mass (x, y) among itself and its out-neighbors, and computes
/// gradients at x/y. The mass in a dropped message is lost.
///
/// Cost per node and exchange: one parameter-sized vector.
std::unique_ptr<protocol_factory> push_sum();

} // namespace caps
