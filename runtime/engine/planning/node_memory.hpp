#pragma once

#include "runtime/engine/planning/plan.hpp"

#include <span>
#include <utility>
#include <vector>

// Predicts how many copies of the model the nodes of a run hold, from what its
// protocol declares (`protocol_factory::memory`).

namespace caps {

/// Size of one parameter vector in bytes.
double vector_bytes(const run_plan& plan);

/// Gradient computations of all nodes; the expected number with client
/// sampling.
double steps_of_all(const run_plan& plan);

/// Number of nodes that hold a model at the same time.
int64_t resident_models(const run_plan& plan);

/// Groups `nodes` (all nodes if empty) by role and in-degree, and returns one
/// node of each group with the group's size. A protocol estimates its memory by
/// running its components, which is too slow to repeat for every node.
std::vector<std::pair<const node_config*, double>>
node_kinds(const run_plan& plan, std::span<const node_id> nodes = {});

/// Sums the memory of `nodes`, or of all if it is empty, optimizers included.
/// `compression` is the mean over all nodes. Keep the result, because computing
/// it runs the optimizer and compressor.
/// @param on_device whether `resident` counts the GPUs instead of the host
memory_cost memory_of_nodes(const run_plan& plan,
                            std::span<const node_id> nodes = {},
                            bool on_device = false);

/// Whether a process that hosts the entire run keeps the nodes' vectors in a
/// `spill_file`. That suits a large federated run, whose clients mostly wait.
/// @param state the result of `memory_of_nodes` for all nodes
bool spills_vectors(const run_plan& plan, const memory_cost& state);

/// How much of that file is resident at most.
constexpr size_t resident_spill_bytes = 256'000'000;

} // namespace caps
