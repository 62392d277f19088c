#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The options of `caps_runtime calibrate`; see README.md in this directory.
struct calibrate_options : common_options {
  /// A recording, or a CSV table of scenarios and their measured round times.
  std::filesystem::path recording;
  /// Scenario file to write; empty to print the fitted values only.
  std::filesystem::path out;
  /// Known keys of [network], as `key=value`.
  std::vector<std::string> settings;
  /// Overwrite earlier results.
  bool force = false;
  /// Fit no values for individual nodes or hosts.
  bool pooled = false;
};

/// Fits [compute] and [network] to a recorded run, prints the values and writes
/// a scenario for the virtual clock. From a table, fits only the host costs:
/// the time that hosts spend on communication and compression.
/// @throws input_error if `out` exists or does not end in .toml
exit_code calibrate_run(const calibrate_options& options,
                        const components& registry);

} // namespace caps
