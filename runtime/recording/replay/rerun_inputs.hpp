#pragma once

#include "messages/fwd.hpp"
#include "runtime/recording/replay/membership_payloads.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

namespace caps {

/// The number of deliveries of each message, keyed by source, destination and
/// message number.
using delivery_counts
  = std::map<std::tuple<node_id, node_id, int64_t>, int64_t>;

/// The data that a `rerun` needs from a recording in addition to its events.
struct rerun_inputs {
  /// Set if links drop or duplicate messages, so that dropped messages are not
  /// buffered forever.
  std::optional<delivery_counts> counts{};
  membership_payloads messages{};
};

} // namespace caps
