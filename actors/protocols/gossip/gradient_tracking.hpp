#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Gradient tracking (Nedic et al. 2017): each node steps along an estimate of
/// the mean gradient of all nodes. Every edge must exchange in every step.
///
/// Cost per node and step: two parameter-sized vectors per neighbor, in one
/// message.
std::unique_ptr<protocol_factory> gradient_tracking();

} // namespace caps
