#pragma once

#include "messages/call_site.hpp"

#include <string_view>

namespace caps {

/// Rethrows the current exception as an `error` that names a protocol and one
/// of its functions. Keeps the exit code.
[[noreturn]] void rethrow_attributed(std::string_view protocol,
                                     std::string_view function);

/// Calls `f`, which runs a user's code. If that code throws or crashes, the
/// report names the protocol's `function`.
template <class F>
decltype(auto) attributed(std::string_view protocol, std::string_view function,
                          F f) {
  call_scope scope{function};
  try {
    return f();
  } catch (...) {
    rethrow_attributed(protocol, function);
  }
}

} // namespace caps
