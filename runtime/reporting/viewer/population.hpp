// Computes the JSON data of the viewer's view for the clients of a federated
// run. Times are in nanoseconds. ui/src/api.ts documents the fields.

#pragma once

#include "runtime/recording/format/timeline/run_timeline.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>

namespace caps {

/// Returns the number of clients in each state at `columns` + 1 evenly spaced
/// times, and how many were late or dropped out since the previous time.
nlohmann::ordered_json population_json(const run_timeline& timeline,
                                       int64_t from, int64_t to,
                                       size_t columns);

/// Returns the counts at `time`, the turns of the round in progress, and the
/// latest turns that have failed. Each of the two lists has at most `limit`.
nlohmann::ordered_json cohort_json(const run_timeline& timeline, int64_t time,
                                   size_t limit);

} // namespace caps
