#pragma once

#include "runtime/os/common_options.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"

#include <filesystem>

namespace caps {

/// Returns the policy for loading the plugins named in `source`, a recording or
/// a run's scenario. `options.trust` allows all of them; otherwise the user is
/// prompted, and without a terminal none are loaded.
plugin_consent consent_of(const common_options& options,
                          const std::filesystem::path& source);

} // namespace caps
