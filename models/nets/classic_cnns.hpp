// The built-in small convolutional networks: LeNet-5, CNN1, CNN2 and AlexNet.

#pragma once

#include "messages/base/options.hpp"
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

/// CNN1, the model of PyTorch's MNIST example: two 3 x 3 convolutions with 32
/// and 64 filters, one pooling layer, 128 hidden units, and dropout 0.25 and
/// 0.5. 1,199,882 parameters for 28 x 28 inputs and 10 classes.
/// @throws input_error unless the samples are images of at least 6 x 6
std::shared_ptr<const net> make_cnn1(const data_shape& data);

/// CNN2, the CIFAR variant of CNN1 from the EPFL OptML project: padded
/// convolutions, pooling after each, and 512 hidden units. For 3 x 32 x 32
/// inputs, it has 2,122,186 parameters with 10 classes and 2,168,356 with 100.
/// @throws input_error unless the samples are images of at least 4 x 4
std::shared_ptr<const net> make_cnn2(const data_shape& data);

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
