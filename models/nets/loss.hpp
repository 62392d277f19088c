// Applies a scenario's loss options to a C++ model.

#pragma once

#include "models/nets/net.hpp"

#include <memory>
#include <string>

namespace caps {

/// Overrides a model's training loss.
struct loss_options {
  /// "default" (the model's loss), "cross_entropy", "binary_cross_entropy" or
  /// "mse".
  std::string kind = "default";
  /// Label smoothing factor (Szegedy et al. 2016); cross entropy only.
  double label_smoothing = 0;

  void describe(option_visitor& visitor);
};

/// Wraps `model` with the configured loss, or returns it unchanged for the
/// defaults.
/// @throws input_error for a classification loss on regression data, or any
///   loss but plain cross entropy on text
std::shared_ptr<const net> with_loss(std::shared_ptr<const net> model,
                                     const loss_options& options,
                                     const data_shape& data);

} // namespace caps
