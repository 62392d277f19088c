#pragma once

#include <caf/error.hpp>
#include <caf/message.hpp>
#include <caf/none.hpp>
#include <caf/sec.hpp>

namespace caps {

/// Returns an error if a nested message failed to deserialize, in which case
/// CAF leaves it empty.
inline caf::error check_nested(const caf::message& x) {
  return x.empty() ? caf::make_error(caf::sec::runtime_error) : caf::none;
}

} // namespace caps
