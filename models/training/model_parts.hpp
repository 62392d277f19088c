// Operations on a model whose task divides it into parts, as for a pipeline.
// Every node holds the whole vectors, but only the tensors that it owns count.
// The run's result is the joined model, which takes each tensor from its
// owners.

#pragma once

#include "models/training/task.hpp"

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>

namespace caps {

/// Returns the error for the first part without a live owner, if there is one.
std::optional<std::string>
find_lost_part(std::span<const model_part> parts,
               const std::function<bool(int64_t)>& is_live);

bool owns_any_part(const task_description& model, int64_t node);

/// Whether `donor` owns every part that `node` does.
bool owns_parts_of(std::span<const model_part> parts, int64_t donor,
                   int64_t node);

/// Returns a CPU mask, [P], of the parameters that `node` owns.
at::Tensor owned_parameters(const task_description& model, int64_t node);

/// Returns the joined model of `nodes`, in which each tensor is the mean over
/// its owners. A buffer that nodes do not average comes from its first owner.
/// An element of a buffer in no part comes from the first owner of any part
/// that has changed it.
/// @param nodes CPU vectors by node; without buffers, the result has none
/// @pre each part has an owner in `nodes`
preset_weights join_parts(const task_description& model,
                          const std::map<int64_t, preset_weights>& nodes);

/// Returns the mean distance of the owners' parts from those of `joined`, [P];
/// `nullopt` if no part has several owners.
std::optional<double>
distance_among_owners(const task_description& model,
                      const std::map<int64_t, preset_weights>& nodes,
                      const at::Tensor& joined);

/// Returns the error for the first tied parameter whose copies differ by more
/// than rounding. Each owner has then stepped with its share of the gradient.
///
/// A parameter with several owners is tied if they are different stages that
/// compute on the same samples. Otherwise they are replicas, which may differ.
/// @param nodes CPU vectors by node
/// @param samples the number of each node's training samples
std::optional<std::string>
find_broken_tie(const task_description& model,
                const std::map<int64_t, preset_weights>& nodes,
                std::span<const int64_t> samples, bool is_aligned);

} // namespace caps
