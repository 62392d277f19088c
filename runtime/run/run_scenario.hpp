#pragma once

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/run/run_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

namespace caps {

/// Trains a scenario and writes its results to the output directory. This is
/// the `run` command, which studies and comparisons also call.
///
///     run_options options;
///     options.scenario = "scenarios/ring3.toml";
///     options.settings = {"optimizer.lr=0.05"};
///     auto code = run_scenario(options, built_in_components());
///
/// Installs signal handlers (see `watch_interrupts`). Node processes, the
/// viewer and a change of CPU kernels execute the calling program again.
/// @returns the outcome of the run, which summary.json also contains
/// @throws input_error if the scenario or the options are invalid
/// @throws data_error if the dataset is missing or corrupt
exit_code run_scenario(const run_options& options, const components& registry);

} // namespace caps
