// Metrics that the viewer computes from a recording's events and snapshots.
// They are computed in memory when a chart first asks for them.

#pragma once

#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/format/timeline/event_index.hpp"
#include "runtime/recording/format/timeline/spans.hpp"
#include "runtime/reporting/viewer/metric_point.hpp"

#include <vector>

namespace caps {

/// Computes "waited": the duration in seconds of each wait, at the time it
/// ended.
std::vector<metric_point> waiting_times(const event_index& events,
                                        const std::vector<node_spans>& spans);

/// Computes "mean_distance": the L2 distance of each peer's parameters from the
/// mean, at each epoch, step or round with snapshots. Subsamples these if there
/// is too much to read.
std::vector<metric_point> distances_to_mean(recording_file& file,
                                            const event_index& events);

} // namespace caps
