// The built-in ResNet models.

#pragma once

#include "messages/base/options.hpp"
#include "models/nets/net.hpp"

#include <array>
#include <memory>
#include <string>

namespace caps {

/// Block configuration of a ResNet (He et al. 2016).
struct resnet_depth {
  /// Residual blocks in the four stages of 64, 128, 256 and 512 channels. Each
  /// stage but the first halves the resolution.
  std::array<int64_t, 4> blocks;
  /// Use bottleneck blocks (1 x 1, 3 x 3, 1 x 1, expansion 4) instead of two 3
  /// x 3 convolutions.
  bool bottleneck = false;
};

inline constexpr resnet_depth resnet10_depth{{1, 1, 1, 1}};
inline constexpr resnet_depth resnet18_depth{{2, 2, 2, 2}};
inline constexpr resnet_depth resnet34_depth{{3, 4, 6, 3}};
inline constexpr resnet_depth resnet50_depth{{3, 4, 6, 3}, true};

/// A CIFAR-style ResNet with batch normalization: a 3 x 3 stem without stride
/// or pooling. For 3 x 32 x 32 inputs, ResNet-18 has 11,173,962 parameters with
/// 10 classes and 11,220,132 with 100; ResNet-50 has 23,520,842 with 10.
/// Accepts any image size.
/// @param model the name used in error messages
std::shared_ptr<const net> make_resnet(const std::string& model,
                                       const resnet_depth& depth,
                                       const data_shape& data);

struct group_resnet_options {
  /// Channels per normalization group.
  int64_t group_channels = 32;
  /// Channel dropout probability before each stage.
  double drop_rate = 0.1;
  /// Dropout before the last layer.
  double last_drop_rate = 0.5;

  void describe(option_visitor& visitor);
};

/// The ResNet of the published peer-to-peer experiments: an ImageNet stem (7 x
/// 7 with stride 2, then pooling), dropout, and group normalization, which has
/// no running statistics that could differ between nodes. For 3 x 32 x 32
/// inputs and 10 classes, the parameter counts are 4,910,922 (ResNet-10),
/// 11,181,642 (18), 21,289,802 (34) and 23,528,522 (50). Accepts any image
/// size.
/// @param model the name used in error messages
std::shared_ptr<const net>
make_group_resnet(const std::string& model, const resnet_depth& depth,
                  const data_shape& data, const group_resnet_options& options);

} // namespace caps
