#pragma once

#include "runtime/scenario/plugin/components.hpp"

#include <string>

// The built-in values of `access_policy`.

namespace caps {

/// Allows everything.
bool trust_all(const resource& x);

/// Allows everything but code.
/// @throws input_error for code
bool refuse_code(const resource& x);

/// Like `refuse_code`, but allows the code in the user's own scenario.
/// @param resolved the result of `to_toml`
access_policy trust_code_in(std::string resolved);

/// Returns a policy that asks on the terminal, once for each piece of code.
/// Without a yes or without a terminal, it acts as `refuse_code`.
access_policy ask_before_code();

} // namespace caps
