#pragma once

#include "runtime/cli/options.hpp"
#include "runtime/cluster/hosts/scheduler_job.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/reader.hpp"

#include <optional>

namespace caps {

/// Loads a scenario and applies the command-line overrides. May re-execute the
/// program (see `select_kernels_for`).
/// @throws input_error if the settings are invalid or conflict
loaded_scenario load_run(const cli_options& options, const components& known);

/// Returns the hosts of a cluster run, or `nullopt` for a local run.
/// @param where the result of `job_of`
/// @throws input_error if options conflict
std::optional<hosts_file> hosts_of(const cli_options& options,
                                   const std::optional<job>& where);

} // namespace caps
