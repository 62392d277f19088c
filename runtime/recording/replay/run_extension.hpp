// Lets `resume` and `fork` make a recorded run longer.

#pragma once

#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace caps {

// Runs that differ only in `training.steps` have the same events until shortly
// before the shorter one ends. A resumed or forked run with a new length is
// therefore recorded as if it had been started with that length. The same holds
// for `training.rounds` in a federated run, and for `training.duration`.

/// Removes the assignments of `training.steps`, `training.rounds` and
/// `training.duration` from `settings` ("key=value"), and returns them.
std::vector<std::string>
take_length_settings(std::vector<std::string>& settings);

/// Returns the last recorded event that a greater length cannot affect: the one
/// before a node starts its final rounds, or is stopped at the duration.
/// @param plan the plan of the recorded run
int64_t last_before_final_rounds(recording_file& file, const run_plan& plan);

/// Returns the plan of a recorded run with `settings` from
/// `take_length_settings`.
/// @throws input_error unless the run has the same key and the new value is
///   at least as large
run_plan extended_plan(recording_file& file, const run_plan& plan,
                       const std::vector<std::string>& settings,
                       const components& registry);

} // namespace caps
