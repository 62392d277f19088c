#pragma once

#include "models/nets/net.hpp"

#include <memory>

namespace caps {

/// CNN1, the model of PyTorch's MNIST example: two 3 x 3 convolutions with 32
/// and 64 filters, one pooling layer, 128 hidden units, and dropout 0.25 and
/// 0.5. 1,199,882 parameters for 28 x 28 inputs and 10 classes.
/// @throws input_error unless the samples are images of at least 6 x 6
std::shared_ptr<const net> make_cnn1(const data_shape& data);

/// CNN2, the CIFAR variant of CNN1 from the parameter server experiments:
/// padded convolutions, pooling after each, and 512 hidden units. For 3 x 32 x
/// 32 inputs, it has 2,122,186 parameters with 10 classes and 2,168,356 with
/// 100.
/// @throws input_error unless the samples are images of at least 4 x 4
std::shared_ptr<const net> make_cnn2(const data_shape& data);

} // namespace caps
