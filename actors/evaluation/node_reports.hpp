#pragma once

#include "actors/observation/run_event.hpp"
#include "models/tensor/parameter_vector.hpp"

#include <map>
#include <vector>

// The evaluator's helpers that turn the reports of nodes into rows of
// metrics.csv and edges.csv, and into whole models that it can score. A
// position is the number of an epoch, step, round or time interval.

namespace caps {

/// Returns a row with the columns that need no evaluation.
metrics_row unscored_row(const evaluation_report& report);

/// Builds an edge's row from the sender's counters. The number of missed
/// messages comes from `receiver`, which may be null.
edge_row edge_row_of(int64_t position, node_id from, const edge_record& edge,
                     const std::vector<edge_record>* receiver);

/// Returns the first server's report, with the whole model in place of the
/// slice of the parameters that each server holds.
/// @param reports one report of each server
evaluation_report
join_slices(const std::map<node_id, evaluation_report>& reports);

/// Gives a worker that has reported only its private tensors (personal
/// parameters and local buffers, which it never shares) the parameters and
/// averaged buffers of the servers.
void add_server_model(evaluation_report& worker,
                      const evaluation_report& server,
                      const parameter_layout& layout);

} // namespace caps
