// Converts between a compressor's output and the payload of a message.

#pragma once

#include "messages/compressed.hpp"
#include "models/compression/compressed_vector.hpp"

namespace caps {

/// Wraps a compressed vector as a message payload without copying.
compressed_payload to_payload(const compressed_vector& encoded);

/// The inverse of `to_payload`, without validation. It suits a payload that is
/// only measured or stored, and not yet decompressed.
compressed_vector to_unchecked(const compressed_payload& payload);

/// Validates a message payload and wraps it as a compressed vector without
/// copying.
/// @throws error unless it encodes `numel` elements of `type`
compressed_vector to_compressed(const compressed_payload& payload,
                                int64_t numel, at::ScalarType type);

} // namespace caps
