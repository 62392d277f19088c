#pragma once

#include "runtime/engine/planning/node_memory.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>

// Predicts the traffic, memory, disk space and time of a run before it starts,
// for `caps_runtime check` and to refuse a run that cannot fit into memory.
// Protocols declare what their nodes send and hold (`protocol_factory::cost`
// and `memory`); the task is measured. With a duration, totals follow from
// `estimated_steps`.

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

/// @param target the large model of [target], whose size then replaces that of
///   the trained model; may be null
traffic traffic_of(const run_plan& plan, const target_model* target = nullptr);

/// The total size of the files with the run's final weights, in bytes.
double weights_bytes(const run_plan& plan);

/// A run's resource usage on this machine, without other load.
struct resource_estimate {
  /// Peak memory of all processes.
  double memory_bytes = 0;
  /// Peak memory on all GPUs, without the CUDA context of each process.
  double gpu_memory_bytes = 0;
  /// Size of run.caps.
  double recording_bytes = 0;
  /// Size of the output directory.
  double disk_bytes = 0;
  /// Size of the spill file, which exists only while the run lasts.
  double temporary_bytes = 0;
  double wall_seconds = 0;
};

/// Estimates resource usage, timing a gradient and an evaluation.
/// @param threads compute threads of all processes
/// @throws error if the task fails
resource_estimate estimate_resources(const run_plan& plan, size_t threads,
                                     size_t processes);

/// Refuses a run that cannot fit into the memory of this machine. It computes
/// no gradient and thus ignores activations.
/// @param processes the processes on this machine
/// @throws input_error with the sizes of the main items
void check_memory(const run_plan& plan, size_t processes);

/// Returns a note if run snapshots are too large to be taken regularly.
std::optional<std::string> describe_omitted_snapshots(const run_plan& plan,
                                                      size_t processes);

/// Like `check_memory`, for the `nodes` that this host runs; for all nodes if
/// that is empty.
void check_host_memory(const run_plan& plan, std::span<const node_id> nodes);

/// Like `check_memory`, for commands that simulate a run without its outputs,
/// such as `replay` and `chaos`. Accepts any real-clock run, whose nodes may
/// have been on other hosts.
void check_simulation_memory(const run_plan& plan);

struct recorder_options;

/// Sets when the run takes run snapshots, and where it stores them. If they
/// cannot pass through a temporary file, and each would occupy more than an
/// eighth of the memory, it risks one only at a stop, after the weights are
/// saved.
/// @param processes the processes on all hosts
void plan_run_snapshots(const run_plan& plan, size_t processes,
                        recorder_options& options);

} // namespace caps
