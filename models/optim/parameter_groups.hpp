// Parameter groups, which give different tensors different optimizer settings.

#pragma once

#include "models/optim/optimizer.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Tensors with optimizer options of their own, as in torch.optim.
struct parameter_group {
  /// Glob patterns of parameter names.
  std::vector<std::string> patterns;
  std::shared_ptr<const optimizer_factory> rule;
};

/// Returns a factory whose optimizers update each tensor by the rule of the
/// first group that matches it, or else by `rest`. A schedule scales all their
/// learning rates by the same factor. The factory has the options of `rest`.
///
/// Its `make` throws `input_error` if a pattern matches no parameter of the
/// model, or if earlier groups leave none for a group.
std::shared_ptr<optimizer_factory>
with_parameter_groups(std::shared_ptr<optimizer_factory> rest,
                      std::vector<parameter_group> groups);

} // namespace caps
