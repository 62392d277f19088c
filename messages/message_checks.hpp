#pragma once

#include <caf/error.hpp>
#include <caf/message.hpp>
#include <caf/none.hpp>
#include <caf/sec.hpp>

namespace caps {

/// Whether `x` consists of a single value of one of the types `Ts`.
template <class... Ts>
bool has_any_type(const caf::message& x) {
  return (x.match_elements<Ts>() || ...);
}

/// Returns an error if a nested message failed to deserialize, in which case
/// CAF leaves it empty.
inline caf::error check_nested(const caf::message& x) {
  return x.empty() ? caf::make_error(caf::sec::runtime_error) : caf::none;
}

} // namespace caps
