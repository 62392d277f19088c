#pragma once

#include "messages/run_control.hpp"
#include "messages/tensor_payload.hpp"

#include <caf/fwd.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Maximum number of chunks; leaves room for the rest of an inter-process
/// message.
constexpr size_t payload_chunks_max = 48;

/// Splits a byte string into payloads of at most `payload_bytes_max` bytes,
/// without copying.
/// @throws std::length_error if this needs more than `payload_chunks_max`
///   chunks
std::vector<tensor_payload> to_payload_chunks(std::string bytes);

/// Splits a byte string into payloads of at most `chunk_bytes` bytes, without
/// copying.
std::vector<tensor_payload> to_payload_chunks(std::string bytes,
                                              size_t chunk_bytes);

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
