#pragma once

#include "models/nets/net.hpp"

#include <memory>

namespace caps {

/// Options of `make_lenet5`.
struct lenet5_options {
  /// Whether small images are padded.
  bool padding = true;

  void describe(option_visitor& visitor);
};

/// LeNet-5 (LeCun et al. 1998) in its modern form, with max pooling, ReLU and a
/// densely connected second convolution. Images below 32 x 32 get a padding of
/// 2, so 28 x 28 matches the original input size. 61,706 parameters for one
/// channel, either size, and 10 classes; 44,426 for 28 x 28 without padding.
/// @throws input_error unless the samples are images of at least 12 x 12, or 16
///   x 16 without padding
std::shared_ptr<const net> make_lenet5(const data_shape& data,
                                       const lenet5_options& options = {});

} // namespace caps
