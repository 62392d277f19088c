// The built-in VGG models.

#pragma once

#include "messages/base/options.hpp"
#include "models/nets/net.hpp"

#include <array>
#include <memory>
#include <string>
#include <vector>

namespace caps {

/// Number of 3 x 3 convolutions in the five stages of 64, 128, 256, 512 and 512
/// channels. Pooling halves the resolution after each stage.
using vgg_depth = std::array<int64_t, 5>;

inline constexpr vgg_depth vgg11_depth{1, 1, 2, 2, 2};
inline constexpr vgg_depth vgg13_depth{2, 2, 2, 2, 2};
inline constexpr vgg_depth vgg16_depth{2, 2, 3, 3, 3};

struct vgg_options {
  /// Normalization after each convolution: "batch", "group" or "none".
  std::string norm = "batch";
  /// Channels per group for group normalization.
  int64_t group_channels = 32;
  /// Hidden layer sizes of the classifier.
  std::vector<int64_t> hidden;
  /// Dropout after each hidden layer.
  double dropout = 0.5;

  void describe(option_visitor& visitor);
};

/// VGG for small images (Simonyan and Zisserman 2015, configurations A, B and
/// D). A 32 x 32 input yields 512 features, and the default classifier is one
/// linear layer. With batch normalization, three channels and 10 classes, the
/// parameter counts are 9,231,114 (VGG-11), 9,416,010 (VGG-13) and 14,728,266
/// (VGG-16).
/// @throws input_error unless the samples are images of at least 32 x 32
std::shared_ptr<const net> make_vgg(const std::string& model,
                                    const vgg_depth& depth,
                                    const data_shape& data,
                                    const vgg_options& options);

} // namespace caps
