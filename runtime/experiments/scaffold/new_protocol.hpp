#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <string>

namespace caps {

/// The options of `caps_runtime new protocol`.
struct new_protocol_options : common_options {
  /// The kind of project; only "protocol".
  std::string kind;
  /// A lowercase identifier.
  std::string name;
  /// Write the protocol in Python instead of C++.
  bool python = false;
  /// A client/server protocol instead of a peer-to-peer one.
  bool federated = false;
  /// The directory to create; empty for `name`.
  std::filesystem::path out;
  /// Write a C++ role, which defines its own messages, instead of filling in
  /// the update rule of a ready-made base class.
  bool is_role = false;
};

/// Writes a project with a working protocol, a scenario that runs it and a
/// baseline scenario, and prints the commands to build, run and test it.
/// @throws input_error if the name is invalid or taken, or the directory is not
///   empty
exit_code new_protocol(const new_protocol_options& options,
                       const components& registry);

} // namespace caps
