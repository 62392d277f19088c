#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Local SGD (Stich, "Local SGD converges fast and communicates little", ICLR
/// 2019), or FedAvg (McMahan et al., AISTATS 2017) when run with a server.
/// Nodes average their parameters every H local steps (the option
/// `local_steps`). Peers use the mixing matrix, which gives the exact mean on a
/// complete graph, or a ring all-reduce. Optimizer state stays local.
///
/// Cost per node and H steps: one parameter vector per neighbor; with servers,
/// one pseudo-gradient sent and one parameter vector received.
std::unique_ptr<protocol_factory> local_sgd();

} // namespace caps
