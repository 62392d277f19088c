#pragma once

#include "messages/base/errors.hpp"
#include "runtime/run/run_options.hpp"

#include <string>
#include <vector>

namespace caps {

/// The options of the `launch` command, which simulates an unmodified
/// torch.distributed script or Flower app.
struct launch_options : run_options {
  /// A script, or "-m" and a module, followed by its arguments.
  std::vector<std::string> command;
  /// Whether the script starts a Flower simulation. Otherwise each node runs
  /// the script as one rank.
  bool is_flower_script = false;
  /// Whether the program sees emulated GPUs, while it computes on the CPU.
  bool emulates_cuda = false;
  /// The directory of a Flower app, and overrides of its configuration, such as
  /// "lr=0.1 rounds=5".
  std::string flower;
  std::string run_config;
};

/// Runs the scenario with the program as its protocol.
/// @throws input_error unless there is exactly one program
exit_code launch_program(const launch_options& options,
                         const components& registry);

} // namespace caps
