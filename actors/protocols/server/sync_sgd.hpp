#pragma once

#include "actors/node/protocol.hpp"

namespace caps {

/// Synchronous SGD with parameter servers. All workers compute a gradient on
/// the same parameter version, and the server applies their mean, summed in
/// worker id order. With n workers and `backup_workers` = b, it uses the first
/// n - b gradients and drops later ones as stale (Chen et al., "Revisiting
/// distributed synchronous SGD", 2016).
///
/// Cost per worker and step: one gradient sent and one parameter vector
/// received.
std::unique_ptr<protocol_factory> sync_sgd();

} // namespace caps
