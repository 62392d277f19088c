#pragma once

#include "runtime/engine/plan.hpp"

#include <cstddef>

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

/// A rough estimate of a run's resource usage on this machine. It ignores other
/// load and protocol-specific state.
struct run_estimate {
  /// Peak memory of all processes.
  double memory_bytes = 0;
  /// Size of run.caps.
  double recording_bytes = 0;
  double wall_seconds = 0;
};

/// Estimates resource usage by timing a gradient and an evaluation.
/// @param process_bytes current memory of this process, including the plan
run_estimate estimate_run(const run_plan& plan, size_t threads,
                          size_t processes, double process_bytes);

} // namespace caps
