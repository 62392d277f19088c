#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <cstdint>
#include <optional>

// Derives the length of an epoch from the way a task loads its data: by index,
// through its own sampler, or as a stream.

namespace caps {

/// Steps between evaluations and between snapshots, if the scenario sets none
/// and the default of one epoch is unknown.
inline constexpr int64_t default_interval_steps = 1000;

/// Whether planning knows the length of an epoch. It does not for a stream
/// without a length, or for a sampler of private data, which only its node's
/// host can read. For a launched program, see `plan_length`.
bool has_known_epochs(const task_plan& task);

/// Whether the task's loss accepts training samples, so that planning can try a
/// gradient. False without a training set, or if nodes hold different columns.
bool has_whole_samples(const task_plan& task);

/// The size of a node's pass over its data.
struct pass_size {
  int64_t samples = 0;
  int64_t batches = 0;
};

/// Returns the maxima over the nodes' first passes, if they are known.
std::optional<pass_size> longest_pass(const run_plan& plan);

/// Returns the mini-batches in a training node's first pass over its data.
/// Unless `has_known_epochs`, this is an estimate, on which no result may
/// depend.
int64_t batches_per_pass(const scenario& scenario, const data_plan& samples,
                         const sampler_options& options, int64_t node);

/// Like `batches_per_pass`, in optimizer steps.
int64_t steps_in_pass(const scenario& scenario, const data_plan& samples,
                      const training_length& length, int64_t node);

/// Returns the index of the first mini-batch with one sample in a training
/// node's first pass. Private data counts as a plain dataset.
/// @pre the data is not a stream
std::optional<int64_t> find_single_sample_batch(const scenario& scenario,
                                                const data_plan& samples,
                                                const sampler_options& options,
                                                int64_t node);

/// Refuses keys that conflict with a task's sampler or streams.
/// @throws input_error
void check_data_loading(const scenario& scenario, const task_plan& task,
                        const source_map& locations);

/// Adds a note if the run counts epochs, but their length is unknown or
/// varies. Only the first epochs of a few nodes' samplers are compared.
void note_inexact_epochs(const run_plan& plan, findings& found);

} // namespace caps
