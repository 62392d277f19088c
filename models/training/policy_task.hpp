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
  /// The model's buffers with their new `policy` and `is_private`.
  std::vector<buffer_entry> buffers;
  /// Whether `task::state_dict` includes the frozen parameters. Otherwise its
  /// metadata has their checksum, which `task::load_state_dict` verifies.
  bool saves_frozen = true;
};

/// Returns a task whose parameters [P] are only the shared ones of `model`, so
/// that protocols need not know of policies. Its buffers are ordered by policy
/// and end with the personal parameters. It keeps the frozen parameters itself.
/// @param weights initial values of all parameters of `model`, in host memory
/// @param saved_start a file for which `omits_frozen_parameters` holds, with
///   initial values for all other tensors; empty for none
std::shared_ptr<const task>
make_policy_task(std::shared_ptr<const task> model,
                 const tensor_policies& policies, const at::Tensor& weights,
                 const std::string& saved_start = {});

/// Whether `file` was saved without the parameters that a policy froze, so that
/// only a task with that policy can load it.
bool omits_frozen_parameters(const std::string& file);

} // namespace caps
