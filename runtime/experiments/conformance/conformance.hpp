// The conformance suite, which tests a protocol in complete runs.

#pragma once

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/experiments/conformance/test_protocol.hpp"

#include <functional>
#include <string>

namespace caps {

class output_directory;

/// Returns the scenario that the checks vary.
/// @throws input_error if it is invalid
loaded_scenario conformance_scenario(const protocol_test_options& options,
                                     const components& registry);

enum class verdict : uint8_t { passed, failed, not_checked };

/// The result of one conformance check.
struct conformance_check {
  std::string name;
  verdict result = verdict::passed;
  /// Describes the result. For a failure, the last line names the likely
  /// mistake and its remedy.
  std::string finding;
  /// Command line that reproduces the failure; empty unless the check failed.
  std::string command;
};

/// Runs the end-to-end conformance suite on a protocol. Each run executes in a
/// child process, from a scenario file that remains in `results`.
/// Every check runs even if the protocol crashes or hangs.
/// @param on_result called after each check
/// @pre the process is single-threaded
/// @throws input_error if the protocol is unknown or rejects the settings
void check_conformance(const protocol_test_options& options,
                       const components& registry, output_directory& results,
                       const std::function<void(conformance_check)>& on_result);

} // namespace caps
