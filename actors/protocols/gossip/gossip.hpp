#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Gossip SGD as published by Niwa et al. (KDD 2020). After a local step, a
/// node averages pairwise with the latest parameters of each neighbor in turn.
/// Each neighbor receives the intermediate result of its own average.
///
/// Cost of each message to a neighbor: one parameter vector.
std::unique_ptr<protocol_factory> gossip_sgd();

} // namespace caps
