// Linear least-squares models, whose known minimizer makes them useful for
// testing update rules.

#pragma once

#include "messages/base/options.hpp"
#include "models/nets/net.hpp"

#include <memory>
#include <vector>

namespace caps {

/// Linear least squares, a convex problem with a known minimizer for testing
/// update rules. With x the flat parameter vector, a row a maps to a · x. The
/// loss is half the sum (not the mean) of squared residuals, so the gradient of
/// a batch (A, b) is Aᵀ(Ax - b).
/// @param layout splits x into tensors, for rules that scale by fan-in or by
///   layer
/// @throws input_error unless the data has `layout->numel()` features and
///   regression targets
std::shared_ptr<const net>
make_least_squares(const data_shape& data,
                   std::shared_ptr<const parameter_layout> layout);

struct least_squares_options {
  /// Shape of fc.weight; empty for one row of all features.
  std::vector<int64_t> weight;
  /// Whether fc.bias is added to the prediction. Ignored if `weight` is set.
  bool intercept = true;

  void describe(option_visitor& visitor);
};

/// Makes the linear model a · fc.weight + fc.bias. With `options.weight`, there
/// is no intercept: x is split into fc.weight of that shape and fc.bias of its
/// first dimension.
std::shared_ptr<const net>
make_least_squares(const data_shape& data,
                   const least_squares_options& options);

} // namespace caps
