#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Decentralized SGD (D-SGD: Lian et al. 2017). As in the implementation by
/// Niwa et al., each node takes a local step and averages the result with the
/// parameters last received from its neighbors. With `mix = "fresh"`, it waits
/// for their updates from the same step instead.
///
/// With a `compressor`, nodes hold replicas of their neighbors' parameters and
/// exchange only updates to them (see `stream_compressor`). Averaging uses
/// these replicas directly, so prefer CHOCO-SGD for strong compression.
///
/// Cost per node and exchange: one parameter vector, optionally compressed.
std::unique_ptr<protocol_factory> dsgd();

} // namespace caps
