// Checks the declarations of a protocol's options, for the conformance suite.

#pragma once

#include "actors/node/protocol.hpp"

#include <cstddef>
#include <string>

namespace caps {

/// The result of `check_option_schema`.
struct option_schema_result {
  /// Number of options seen.
  size_t options = 0;
  /// The first problem, in one line; empty if there is none.
  std::string text;
};

/// Checks that each protocol option is documented, each numeric option is
/// bounded, and each default is valid.
option_schema_result check_option_schema(protocol_factory& factory);

} // namespace caps
