#pragma once

#include "messages/run_control.hpp"

#include <caf/fwd.hpp>

#include <cstdint>
#include <string>

// Transfers a serialized run snapshot of any size between two processes.

namespace caps {

/// Sends `bytes` as `snapshot_chunk` messages within the payload size limit,
/// without copying. Transfers to one receiver must not overlap.
void send_snapshot(const caf::actor& to, uint32_t process, std::string bytes);

/// Appends the bytes of a received chunk to `received`.
void append_chunk(std::string& received, const snapshot_chunk& x);

} // namespace caps
