#pragma once

#include <caf/message.hpp>

namespace caps {

/// Whether `x` consists of a single value of one of the types `Ts`.
template <class... Ts>
bool has_any_type(const caf::message& x) {
  return (x.match_elements<Ts>() || ...);
}

} // namespace caps
