#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Elastic averaging SGD (Zhang, Choromanska and LeCun, NeurIPS 2015), the
/// asynchronous algorithm: parameter servers hold the center variable. Every
/// tau steps, a worker and the center move toward each other by alpha times
/// their difference. The worker's gradient is computed before this move:
///
///     d = alpha (x - center),  center = center + d,  x = x - d - lr g(x)
///
/// Here x is the worker's parameters, tau is the option `local_steps`, and
/// alpha is `moving_rate` divided by the number of workers.
///
/// With sample weighting the center moves by d n_i / max_j n_j instead, where
/// n_i is the shard size of the worker.
///
/// With momentum in the workers' optimizer it is EAMSGD. Evaluation uses the
/// center variable.
///
/// With a compressor, the servers keep a replica of each worker's parameters,
/// and a push carries the compressed difference to it. The center moves toward
/// the replica, so unlike with error feedback it cannot overshoot.
///
/// Cost per worker and tau steps: its parameters to the servers, and the center
/// back.
std::unique_ptr<protocol_factory> easgd();

} // namespace caps
