#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Asynchronous decentralized parallel SGD (AD-PSGD: Lian, Zhang, Zhang and
/// Liu, ICML 2018). There is no round barrier. When a node starts a gradient
/// computation, it requests a pairwise average from a random neighbor:
///
///     w_i, w_j = (w_i + w_j)/2
///
/// The neighbor averages immediately, even while it computes a gradient. The
/// requester then applies its gradient, which was computed on the parameters
/// from before the average.
///
/// Averages are atomic: a node's parameters do not change between its request
/// and the reply. The protocol is deadlock-free on any graph (the paper
/// requires a bipartite one): a waiting node queues requests from lower ids and
/// rejects those from higher ids, which may then try another neighbor.
///
/// Cost per node and step: about one parameter vector in each direction.
std::unique_ptr<protocol_factory> ad_psgd();

} // namespace caps
