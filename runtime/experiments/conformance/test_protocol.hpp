#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The options of `caps_runtime test-protocol`, which checks that a protocol
/// copes with bad links and faults, converges, is deterministic, and can be
/// resumed.
struct protocol_test_options : common_options {
  /// The name of a built-in or plugin protocol, or "file.py:Class" for one in
  /// Python.
  std::string protocol;
  /// The scenario that the checks vary; empty for a small least-squares
  /// problem.
  std::filesystem::path scenario;
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  /// Output directory; empty for a new one in runs/.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
  /// A run fails if no node counts a step for this wall-clock time.
  int64_t timeout_seconds = 20;
};

/// Runs `check_conformance` and prints each result, with a command that
/// reproduces each failure.
/// @returns `exit_code::failure` if a check failed
exit_code test_protocol(const protocol_test_options& options,
                        const components& registry);

} // namespace caps
