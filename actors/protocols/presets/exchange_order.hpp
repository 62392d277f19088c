#pragma once

#include <cstdint>

namespace caps {

/// When a peer exchanges messages with its neighbors, relative to the update of
/// its parameters. A `peer_algorithm` chooses this in its traits.
enum class exchange_order : uint8_t {
  /// Update k uses the messages sent after update k - 1, so communication
  /// overlaps with the next gradient computation (as published).
  update_then_exchange,
  /// Update k uses the messages of step k: local step, exchange, update.
  exchange_within_update,
};

} // namespace caps
