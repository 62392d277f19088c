#pragma once

// The starter files that `caps_runtime new protocol` writes. @name@ stands for
// the protocol's name, and @Name@ for the same in camel case.

namespace caps {

/// The files that differ between a peer-to-peer and a federated project.
struct protocol_template {
  const char* cpp;
  const char* python;
  /// A scenario with the built-in protocol that the project starts out as.
  const char* baseline;
};

extern const protocol_template peer_template;
extern const protocol_template federated_template;

/// For a C++ role: the source that is written instead of `peer_template.cpp`,
/// and a Python test that compares the role with a plain training loop.
extern const char* const role_source;
extern const char* const role_test;

extern const char* const cmake_project;
extern const char* const cpp_scenario;
extern const char* const python_scenario;

/// The commands to print for a new project.
extern const char* const cpp_commands;
extern const char* const python_commands;

} // namespace caps
