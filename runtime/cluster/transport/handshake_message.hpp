#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>

// The request and the reply that open a connection are each a 32-bit length
// followed by a JSON object. These functions never block.

namespace caps {

std::string encode_handshake_message(const nlohmann::json& message);

/// Sends a prefix of `rest` and removes it. Returns whether nothing is left to
/// send, which is also true if the peer has disconnected.
bool send_handshake_message(byte_stream& stream, std::string& rest);

/// Appends to `received`, and returns the message once it is complete. Reads
/// nothing beyond it, and allocates only for bytes that have arrived.
/// @throws error if the peer disconnects, or the message is malformed or longer
///   than `bytes_max`
std::optional<nlohmann::json> receive_handshake_message(byte_stream& stream,
                                                        std::string& received,
                                                        size_t bytes_max);

} // namespace caps
