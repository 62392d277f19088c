#pragma once

#include "messages/base/options.hpp"
#include "models/nets/net.hpp"

#include <memory>

namespace caps {

struct alexnet_options {
  /// Dropout before each of the two hidden layers.
  double dropout = 0.5;

  void describe(option_visitor& visitor);
};

/// AlexNet (Krizhevsky et al. 2012, with the channels of Krizhevsky 2014) for
/// small images. It keeps five convolutions and three linear layers, but uses 3
/// x 3 kernels, 2 x 2 pooling and a first stride of 2 instead of 4, so a 32 x
/// 32 input gives 2 x 2 feature maps. 23,272,266 parameters for 3 x 32 x 32
/// inputs and 10 classes.
/// @throws input_error unless the samples are images of at least 15 x 15
std::shared_ptr<const net> make_alexnet(const data_shape& data,
                                        const alexnet_options& options);

} // namespace caps
