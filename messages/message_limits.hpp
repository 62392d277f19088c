#pragma once

#include "messages/membership.hpp"
#include "messages/protocol_message.hpp"

#include <caf/fwd.hpp>

#include <cstddef>
#include <cstdint>

// The limits of a message between nodes. They bound the memory that another
// host can claim. Senders check them on both clocks, so a protocol that works
// in a simulation also works across processes. Sending a message beyond a
// limit throws; nothing is truncated.

namespace caps {

constexpr size_t message_fields_max = 16'384;

/// The longest name of a field or of a message, in bytes.
constexpr size_t field_name_bytes_max = 256;

/// A compressed field has three payloads.
constexpr size_t message_payloads_max = 3 * message_fields_max;

/// Returns an upper bound on the bytes of a model's flat parameter or buffer
/// vector, in any dtype. The other limits grow with this value.
size_t vector_bytes_max(int64_t parameters, int64_t buffers);

/// Returns the limit on all payloads of a message together.
/// @param vector_bytes the `vector_bytes_max` of the run, here and in the
///   functions below
size_t message_payload_bytes_max(size_t vector_bytes);

/// Returns the limit on a serialized message without its payloads.
size_t message_text_bytes_max(size_t vector_bytes);

/// @throws error if `content` exceeds a limit
void check_message_limits(caf::actor_system& system,
                          const protocol_message& content, size_t vector_bytes);
void check_message_limits(const state_transfer& content, size_t vector_bytes);

} // namespace caps
