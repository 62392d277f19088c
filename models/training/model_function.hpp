#pragma once

#include "models/io/safetensors.hpp"

#include <string>
#include <vector>

namespace caps {

/// A call of a Python protocol's method in a worker of the task.
struct model_function {
  /// Tells the worker where the method is; see _worker/tasks/functions.py.
  std::string locator;
  std::vector<named_tensor> arguments{};
};

struct function_result {
  std::vector<named_tensor> values{};
  /// Whether the function has stepped the optimizer.
  bool has_stepped = false;
};

} // namespace caps
