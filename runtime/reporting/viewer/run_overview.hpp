// Summarizes a recording for the viewer.

#pragma once

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/format/timeline/event_index.hpp"

#include <nlohmann/json.hpp>

namespace caps {

/// Returns the time of the last event or metric, in nanoseconds since the start
/// of the run.
int64_t end_of(recording_file& file, const event_index& events);

/// Returns the viewer's overview of a recording: scenario summary, nodes and
/// traffic per edge.
nlohmann::ordered_json facts_of(recording_file& file,
                                const event_index& events);

/// Returns the edges from and to a node, with their traffic up to `event`. The
/// node and the event are indices, as in `event_index`.
nlohmann::ordered_json edges_of(const recording_file& file,
                                const event_index& events, size_t node,
                                uint32_t event);

} // namespace caps
