#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// DiLoCo (Douillard et al., "DiLoCo: distributed low-communication training of
/// language models", 2023). Each node takes H steps with an inner optimizer
/// whose state stays local. Its pseudo-gradient is the parameters at the start
/// of this round minus the trained ones. An outer optimizer, on the servers or
/// on every peer, then applies the mean pseudo-gradient. The paper uses AdamW
/// as the inner optimizer, and SGD with Nesterov momentum 0.9 and learning rate
/// 0.7 as the outer one. `local_rounds` implements the rounds.
///
/// Without servers, each node averages with its neighbors and takes the outer
/// step from its own round-start parameters. On a complete graph with shared
/// initial weights, all nodes stay identical, as in the paper. A late joiner
/// receives the round-start parameters and the outer optimizer state.
///
/// Cost per node and H steps: one parameter vector per neighbor; with servers,
/// one pseudo-gradient sent and one parameter vector received.
std::unique_ptr<protocol_factory> diloco();

} // namespace caps
