#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Linearized decentralized consensus ADMM (C-ADMM: Ling et al. 2015). Each
/// node keeps one multiplier and sends its parameters. The update needs the
/// neighbors' parameters from the same step, so every edge must exchange in
/// every step.
///
/// Cost per node and step: one parameter vector per neighbor.
std::unique_ptr<protocol_factory> c_admm();

} // namespace caps
