#pragma once

#include "runtime/scenario/plugin/components.hpp"

#include <string>

// Loading a scenario can execute the plugins and Python files that it names.
// A command picks one of these policies to decide whether that is allowed.
// The parser calls it for each file and piece of code before using it. These
// policies refuse by throwing, and never return false.

namespace caps {

/// Allows all files and code. It is the default for a user's own scenario.
bool trust_all(const resource& requested);

/// Allows files but no code. It is the default for a recorded scenario, which
/// may come from someone else.
/// @throws input_error for code
bool refuse_code(const resource& requested);

/// Like `refuse_code`, but allows code that the user's own scenario names under
/// the same key.
/// @param resolved the user's own scenario as TOML text, with all keys explicit
access_policy trust_code_in(std::string resolved);

/// Returns a policy that asks on the terminal, once for each piece of code.
/// Without a yes or without a terminal, it acts as `refuse_code`.
access_policy ask_before_code();

} // namespace caps
