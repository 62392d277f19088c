// Applies `model.tensors`, which makes each tensor shared, personal to a node,
// or frozen.

#pragma once

#include "models/training/task.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caps {

/// The policies that a scenario gives to the tensors of a model.
struct tensor_policies {
  /// For each parameter: shared, personal or frozen.
  std::vector<tensor_policy> parameters;
  /// The model's buffers with their new `policy` and `is_private`. A private
  /// buffer never leaves its node; this is not differential privacy.
  std::vector<buffer_entry> buffers;
  /// Whether `task::state_dict` includes the frozen parameters. Otherwise its
  /// metadata has their checksum, which `task::load_state_dict` checks.
  bool saves_frozen = true;
};

/// Wraps `model` in a task that applies the policies of `model.tensors`.
/// The new task's parameter vector [P] holds only the shared parameters, so
/// protocols work without knowing about policies. Its buffers are ordered by
/// policy and end with the personal parameters. The task itself stores the
/// frozen parameters, once for all nodes.
/// @param weights initial values of all parameters of `model`, in host memory;
///   the frozen parameters keep them
/// @param saved_start path of a checkpoint that omits the frozen parameters and
///   gives the initial values of all other tensors; empty for none
std::shared_ptr<const task>
make_policy_task(std::shared_ptr<const task> model,
                 const tensor_policies& policies, const at::Tensor& weights,
                 const std::string& saved_start = {});

/// Whether `file` was saved without the parameters that a policy froze, so that
/// only a task with that policy can load it.
bool omits_frozen_parameters(const std::string& file);

} // namespace caps
