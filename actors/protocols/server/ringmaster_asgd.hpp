#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Ringmaster ASGD (Maranjyan, Tyurin and Richtárik, ICML 2025), the variant
/// without calculation stops. It is asynchronous SGD in which the server
/// discards a gradient whose delay, the number of updates since the version it
/// was computed on, is at least R (the option `delay_threshold`). Either way
/// the worker continues from the latest parameters. R = 1 is plain SGD, and a
/// large R is `async_sgd`.
///
/// The method assumes that all workers sample from the same distribution: a
/// slow worker's data may never be used. Workers share one step budget by
/// default, which counts applied gradients.
///
/// Cost per gradient, discarded or not: one gradient sent and one parameter
/// vector received.
std::unique_ptr<protocol_factory> ringmaster_asgd();

} // namespace caps
