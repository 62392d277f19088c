#pragma once

#include "models/io/safetensors.hpp"

#include <string>
#include <vector>

namespace caps {

/// A request to run a method of a Python protocol in the executor, the Python
/// process that holds the model. A node runs it in place of a gradient
/// computation; see `training_session::call`.
struct model_function {
  /// Tells the executor where the method is; see _executor/tasks/functions.py.
  std::string locator;
  std::vector<named_tensor> arguments{};
};

/// The values that a `model_function` has returned.
struct function_result {
  std::vector<named_tensor> values{};
  /// Whether the function has stepped the optimizer. The node then adopts the
  /// optimizer's new state, and counts the batch in its training metrics.
  bool has_stepped = false;
};

} // namespace caps
