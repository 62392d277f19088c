#pragma once

#include "runtime/engine/plan.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>

// Predicts the memory, disk space and time of a run. The vectors that nodes
// hold follow from `protocol_factory::memory`; the task is measured.

namespace caps {

/// A run's resource usage on this machine, without other load.
struct resource_estimate {
  /// Peak memory of all processes.
  double memory_bytes = 0;
  /// Size of run.caps.
  double recording_bytes = 0;
  /// Size of the output directory.
  double disk_bytes = 0;
  double wall_seconds = 0;
};

/// Estimates resource usage, timing a gradient and an evaluation.
/// @param threads compute threads of all processes
/// @throws error if the task fails
resource_estimate estimate_resources(const run_plan& plan, size_t threads,
                                     size_t processes);

/// Refuses a run that cannot fit into the memory of this machine. It computes
/// no gradient and thus ignores activations.
/// @param nodes the nodes of this worker process; empty for the whole run
/// @throws input_error with the sizes of the main items
void require_memory(const run_plan& plan, size_t processes,
                    std::span<const node_id> nodes = {});

/// Returns a warning if the run must go without its default run snapshots,
/// because each would occupy more than an eighth of the memory.
std::optional<std::string> skipped_run_snapshots(const run_plan& plan);

} // namespace caps
