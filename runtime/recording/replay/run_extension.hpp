#pragma once

#include "runtime/engine/plan.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

// Runs that differ only in `training.steps` have the same events until shortly
// before the shorter one ends. A resumed or forked run with a new length is
// therefore recorded as if it had been started with that length. The same
// holds for `training.rounds` in a federated run.

/// Removes the assignments of `training.steps` from `settings` ("key=value")
/// and returns them.
std::vector<std::string>
take_length_settings(std::vector<std::string>& settings);

/// Replaces the plan of a recorded run by one with `settings` from
/// `take_length_settings`.
/// @returns the last recorded event that the new length cannot affect
/// @throws input_error unless the run has `training.steps` and the new value is
///   at least as large
int64_t extend_run(recording_file& file, run_plan& plan,
                   const std::vector<std::string>& settings,
                   const components& known);

} // namespace caps
