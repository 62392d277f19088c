#pragma once

#include "actors/node/protocol.hpp"

#include <memory>

namespace caps {

/// FedProx (Li et al., MLSys 2020, algorithm 2): `fedavg` whose clients
/// minimize
///
///     F_i(w) + mu / 2 |w - x|^2
///
/// where F_i is the client's loss, x is the global model of the round, and mu
/// is the option `mu`. The second term limits how far clients with different
/// data drift apart.
std::unique_ptr<protocol_factory> fedprox();

} // namespace caps
