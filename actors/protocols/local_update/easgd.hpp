#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Elastic averaging SGD (Zhang, Choromanska and LeCun, NeurIPS 2015), the
/// asynchronous algorithm: parameter servers keep a center. Every tau updates a
/// worker meets it, as both are, and they move towards each other by alpha of
/// what they are apart; the worker steps with the gradient it has computed
/// before:
///
///     d = alpha (x - center),  center = center + d,  x = x - d - lr g(x)
///
/// With sample weighting the center moves by d n_i / max_j n_j instead, where
/// n_i is the shard size of the worker.
///
/// With momentum in the workers' optimizer it is EAMSGD. What is measured is
/// the center.
///
/// Cost per worker and tau steps: its parameters to the servers, and the center
/// back.
std::unique_ptr<protocol_factory> easgd();

} // namespace caps
