// Splits a long byte string into payloads that fit into messages.

#pragma once

#include "messages/run_control.hpp"
#include "messages/tensor_payload.hpp"

#include <caf/fwd.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Splits a byte string into payloads of at most `chunk_bytes` bytes, without
/// copying.
std::vector<tensor_payload>
to_payload_chunks(std::string bytes, size_t chunk_bytes = payload_bytes_max());

/// Returns views of the chunks' bytes, in order, valid as long as the payloads.
/// @pre the payloads are in host memory, like those from `to_payload_chunks`
std::vector<std::string_view>
bytes_in(const std::vector<tensor_payload>& pieces);

// Transfers a serialized run snapshot of any size between two processes.

/// Sends `bytes` as `snapshot_chunk` messages within the payload size limit,
/// without copying. Transfers to one receiver must not overlap.
void send_snapshot(const caf::actor& to, uint32_t process, std::string bytes);

/// Appends the bytes of a received chunk to `received`.
void append_chunk(std::string& received, const snapshot_chunk& chunk);

} // namespace caps
