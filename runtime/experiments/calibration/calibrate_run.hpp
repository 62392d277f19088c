#pragma once

#include "models/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>

namespace caps {

struct calibrate_options : common_options {
  std::filesystem::path recording;
  /// Scenario file to write; empty to print the measurements only.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
  /// Pool the timings of all nodes and of all edges.
  bool pooled = false;
};

/// Prints the step times and latencies of a recorded run and writes a scenario
/// that reproduces them on the virtual clock.
/// @throws input_error if `out` exists or does not end in .toml
exit_code calibrate_run(const calibrate_options& options,
                        const components& known);

} // namespace caps
