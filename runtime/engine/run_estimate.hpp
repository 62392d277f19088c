#pragma once

#include "runtime/engine/plan.hpp"

namespace caps {

/// Total communication volume, according to the protocol's cost model.
struct traffic {
  double messages_per_round = 0;
  double bytes_per_round = 0;
  int64_t steps_per_round = 1;
  /// Totals for the whole run.
  double messages = 0;
  double bytes = 0;
};

traffic traffic_of(const run_plan& plan);

/// Size of one parameter vector in bytes.
double vector_bytes(const run_plan& plan);

/// Total size of all nodes' weight files in bytes.
double weights_bytes(const run_plan& plan);

/// Gradient computations per node; rounds in a federated run.
int64_t steps_per_node(const run_plan& plan);

/// Gradient computations of all nodes; the expected number with client
/// sampling.
double steps_of_all(const run_plan& plan);

} // namespace caps
