#pragma once

#include <functional>
#include <string>

// The check that every path and all code named in a scenario pass while it is
// parsed, before they are used. A key's declaration (`option_visitor`)
// determines its kind.

namespace caps {

/// A value in a scenario that refers to something on this machine.
struct resource {
  enum class kind {
    /// An absolute path of a file or directory to read.
    file,
    /// The path of a file that is executed, or an entry point.
    code,
    /// A string that is passed to code, which may use it as a path.
    argument,
  };

  kind type = kind::file;
  /// Such as "node[0].trace".
  std::string key;
  std::string name;
  /// The source location of the key.
  std::string where;
};

/// Throws to refuse a resource. Returning false skips code without an error;
/// such a scenario can be inspected, but must not be planned or run.
using access_policy = std::function<bool(const resource&)>;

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
