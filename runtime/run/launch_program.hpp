#pragma once

#include "messages/base/errors.hpp"
#include "runtime/run/run_options.hpp"

#include <string>
#include <vector>

namespace caps {

/// A run with either a script or a Flower app.
struct launch_options : run_options {
  /// A `torch.distributed` script and its arguments.
  std::vector<std::string> command;
  /// The directory of a Flower app, and overrides of its configuration.
  std::string flower;
  std::string run_config;
};

/// Runs the scenario with the program as its protocol.
/// @throws input_error unless there is exactly one program
exit_code launch_program(const launch_options& options,
                         const components& registry);

} // namespace caps
