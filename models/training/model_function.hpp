#pragma once

#include "models/io/safetensors.hpp"

#include <string>
#include <vector>

namespace caps {

/// A request to run a method of a Python protocol in the executor that
/// holds the model; see `training_session::call`.
struct model_function {
  /// Tells the executor where the method is; see _executor/tasks/functions.py.
  std::string locator;
  std::vector<named_tensor> arguments{};
};

/// The values that a `model_function` has returned.
struct function_result {
  std::vector<named_tensor> values{};
  /// Whether the function has stepped the optimizer.
  bool has_stepped = false;
};

} // namespace caps
