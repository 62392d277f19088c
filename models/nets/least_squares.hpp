// Linear least-squares models, whose known minimizer makes them useful for
// testing update rules.

#pragma once

#include "messages/base/options.hpp"
#include "models/nets/net.hpp"

#include <memory>
#include <vector>

namespace caps {

struct least_squares_options {
  /// Shape of fc.weight; empty for one row of all features.
  std::vector<int64_t> weight;
  /// Whether fc.bias is added to the prediction. Ignored if `weight` is set.
  bool intercept = true;

  void describe(option_visitor& visitor);
};

/// Makes a linear model that maps a row a of features to a · fc.weight +
/// fc.bias. The loss is half the sum (not the mean) of squared residuals.
///
/// With `options.weight`, there is no intercept. A row a then maps to a · x,
/// where x is the flat parameter vector, so the gradient of a batch (A, b) is
/// Aᵀ(Ax - b). For rules that scale by fan-in or by layer, x is split into
/// fc.weight of that shape and fc.bias of its first dimension.
/// @throws input_error unless the data has regression targets, and one feature
///   per parameter other than the intercept
std::shared_ptr<const net>
make_least_squares(const data_shape& data,
                   const least_squares_options& options);

} // namespace caps
