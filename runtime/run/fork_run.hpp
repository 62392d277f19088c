#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

struct fork_options : common_options {
  std::filesystem::path recording;
  /// The event after which `settings` apply.
  int64_t at = 0;
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  /// Re-execute from the first event instead of restoring a run snapshot.
  bool from_start = false;
  /// Output directory; empty for a new one in runs/.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
};

/// Branches a recording at an event and continues it with new settings on the
/// virtual clock.
/// @returns the outcome of the new run
/// @throws input_error if the event does not exist or a key cannot change
/// @throws data_error if the recording is corrupt
exit_code fork_run(const fork_options& options, const components& registry);

} // namespace caps
