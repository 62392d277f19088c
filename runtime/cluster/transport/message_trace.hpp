// Carries a message's recording metadata from one process to another.

#pragma once

#include <caf/message.hpp>

namespace caps {

/// Converts an `observed_message`, the in-process envelope with recording
/// metadata, to a serializable `traced_message`. Other messages are returned
/// unchanged.
caf::message with_trace(caf::message message);

/// The inverse of `with_trace`, applied by the receiver. Event numbers refer to
/// the sending process.
caf::message from_trace(caf::message message);

} // namespace caps
