#pragma once

#include "messages/generic_message.hpp"

#include <variant>

// A generic message that has exactly the fields of a built-in message type
// travels as that type, which omits the names and labels it in recordings.

namespace caps {

using peer_message = std::variant<parameters, partial_parameters,
                                  tracked_parameters, dual, generic_message>;

/// Returns the most specific type that holds `x`.
peer_message to_typed(generic_message x);

/// The inverses of `to_typed`.
generic_message to_generic(const parameters& x);
generic_message to_generic(const partial_parameters& x);
generic_message to_generic(const tracked_parameters& x);
generic_message to_generic(const dual& x);

} // namespace caps
