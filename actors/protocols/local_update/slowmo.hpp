#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// SlowMo on top of local SGD (Wang et al., "SlowMo: improving
/// communication-efficient distributed SGD with slow momentum", ICLR 2020).
/// After tau local steps, nodes average their parameters to xbar. With x and
/// gamma the parameters and learning rate at the start of the round:
///
///     u = beta u + (x - xbar) / gamma
///     x = x - alpha gamma u
///
/// Tau, alpha and beta are the options `local_steps`, `slow_lr` and
/// `slow_momentum`, and u is the momentum buffer.
///
/// This is an outer SGD step with momentum beta and learning rate alpha gamma,
/// which makes the momentum independent of the learning rate schedule. Inner
/// optimizer state persists across rounds (the paper's "maintain" strategy).
///
/// Cost per node and tau steps: one parameter vector per neighbor.
std::unique_ptr<protocol_factory> slowmo();

} // namespace caps
