#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Asynchronous SGD with parameter servers. A server applies each gradient on
/// arrival and replies with the latest parameters. A gradient's staleness is
/// the number of updates since the version it was computed on. Three options
/// mitigate staleness:
///
/// - `max_staleness` blocks a worker that is more than this many steps ahead of
///   the slowest (stale synchronous parallel: Ho et al., NIPS 2013);
/// - `staleness_rate = "inverse"` divides the learning rate by the staleness
///   (Zhang et al., "Staleness-aware async-SGD", IJCAI 2016);
/// - `compensation` corrects the gradient to first order, using a copy of the
///   parameters it was computed on (DC-ASGD: Zheng et al., ICML 2017).
///
/// Cost per worker and step: one gradient sent and one parameter vector
/// received.
std::unique_ptr<protocol_factory> async_sgd();

} // namespace caps
