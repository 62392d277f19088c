#pragma once

#include "runtime/scenario/plugin/components.hpp"

#include <chrono>
#include <string>
#include <string_view>

// Protocols that are written in Python. Like a plugin, such a protocol is
// loaded while a scenario is read, and is then an ordinary `protocol_factory`.

namespace caps {

/// The keys of [protocol] that every Python protocol has.
struct python_protocol_source {
  /// "file.py:Class" or "module:Class".
  std::string entry_point;
  /// SHA-256 of the file, followed by the modules that it imports from its
  /// directory.
  std::string digest{};
  /// Time limit of one call of a method; zero for none.
  std::chrono::nanoseconds timeout = std::chrono::minutes{1};

  void describe(option_visitor& visitor);
};

/// Whether a protocol's name or entry point has the form "source:Class".
bool names_python_protocol(std::string_view name);

/// Imports a class in a Python worker and returns `known` extended with it,
/// under the name `entry_point_name(source.entry_point)`.
/// @throws error if the class cannot be loaded or does not match the digest
components with_python_protocol(components known,
                                const python_protocol_source& source);

} // namespace caps
