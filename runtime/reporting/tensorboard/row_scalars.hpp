// Converts rows of metrics to TensorBoard scalars.

#pragma once

#include "actors/observation/run_metrics.hpp"
#include "runtime/reporting/tensorboard/event_file.hpp"

#include <string>
#include <vector>

namespace caps {

/// TensorBoard subdirectory for metrics aggregated over all nodes.
inline constexpr auto mean_folder = "mean";

/// Returns a tag such as "accuracy/test"; empty if the column is not drawn.
std::string tag_of_column(const metric_column& column);

/// Returns the per-node values of a metrics row as scalars, omitting unset
/// ones.
std::vector<tagged_scalar> scalars_of(const metrics_row& row,
                                      progress_unit unit);

/// Returns the aggregates over the nodes of the evaluation at `position`.
std::vector<tagged_scalar> scalars_of(const metric_aggregate& aggregate,
                                      int64_t position, progress_unit unit);

} // namespace caps
