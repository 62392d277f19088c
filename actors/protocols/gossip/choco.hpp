#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// CHOCO-SGD (Koloskova et al. 2019): decentralized SGD with compressed
/// communication. Neighbors hold a public copy of each other's parameters and
/// send only compressed deltas. The compression error carries over to later
/// deltas.
///
/// Cost of each message to a neighbor: one compressed parameter vector.
std::unique_ptr<protocol_factory> choco_sgd();

} // namespace caps
