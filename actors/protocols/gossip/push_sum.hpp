#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Stochastic gradient push (SGP: Assran et al. 2019), a decentralized SGD for
/// directed graphs. Each node holds a "mass": a vector x and a scalar weight y.
/// In each step, it splits both equally among itself and its out-neighbors, and
/// sums what it receives. Its parameters are x/y. Dividing by y corrects for
/// nodes that receive more than others, so no doubly stochastic mixing matrix
/// is needed.
///
/// With elastic membership, nodes exchange running sums at every view change,
/// which recover the mass of lost messages; see `push_sum_account`.
///
/// Cost of each message to a neighbor: one parameter-sized vector.
std::unique_ptr<protocol_factory> push_sum();

} // namespace caps
