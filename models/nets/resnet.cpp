// The built-in ResNet models. There are two families: one for CIFAR with batch
// normalization, and one with group normalization and dropout, from the
// published peer-to-peer experiments.

#include "models/nets/resnet.hpp"

#include "models/nets/net_builder.hpp"

#include <fmt/format.h>

#include <functional>
#include <string_view>

namespace caps {

namespace {

constexpr int64_t stem_channels = 64;

/// Ratio of output to inner channels in a bottleneck block.
constexpr int64_t expansion = 4;

/// Appends a normalization layer of that name.
using normalizer = std::function<void(net_builder&, const std::string& name)>;

/// Differences between the stages of the two ResNet families.
struct stage_style {
  normalizer normalize;
  /// Name of a block's shortcut, whose convolution is .0 and normalization .1.
  std::string_view shortcut;
};

void conv(net_builder& builder, const std::string& name, int64_t filters,
          const window& kernel) {
  // The following normalization makes a bias redundant.
  builder.conv(name, {.filters = filters, .kernel = kernel, .bias = false});
}

/// Appends a residual block of inner width `channels`. Its first 3 x 3
/// convolution has the stride.
void block(net_builder& builder, const std::string& name, int64_t channels,
           int64_t stride, bool bottleneck, const stage_style& style) {
  auto out = bottleneck ? expansion * channels : channels;
  auto step = [&](net_builder& branch, int number, int64_t filters,
                  const window& kernel) {
    conv(branch, fmt::format("{}.conv{}", name, number), filters, kernel);
    style.normalize(branch, fmt::format("{}.bn{}", name, number));
  };
  // The shortcut is the identity, unless a 1 x 1 convolution must match the
  // shapes.
  auto changes_shape = stride != 1 || builder.channels() != out;
  builder.sum(
    [&](net_builder& branch) {
      window first{.size = 3, .stride = stride, .padding = 1};
      if (bottleneck) {
        step(branch, 1, channels, {.size = 1});
        branch.relu();
        step(branch, 2, channels, first);
        branch.relu();
        step(branch, 3, out, {.size = 1});
      } else {
        step(branch, 1, channels, first);
        branch.relu();
        step(branch, 2, out, {.size = 3, .padding = 1});
      }
    },
    [&](net_builder& branch) {
      if (!changes_shape)
        return;
      auto prefix = fmt::format("{}.{}", name, style.shortcut);
      conv(branch, prefix + ".0", out, {.size = 1, .stride = stride});
      style.normalize(branch, prefix + ".1");
    });
  builder.relu();
}

/// The four stages; `between` is called after each but the last.
void stages(net_builder& builder, const resnet_depth& depth,
            const stage_style& style,
            const std::function<void(net_builder&)>& between) {
  auto channels = stem_channels;
  for (size_t stage = 0; stage < depth.blocks.size(); ++stage) {
    for (int64_t i = 0; i < depth.blocks[stage]; ++i)
      block(builder, fmt::format("layer{}.{}", stage + 1, i), channels,
            stage > 0 && i == 0 ? 2 : 1, depth.bottleneck, style);
    channels *= 2;
    if (stage + 1 < depth.blocks.size())
      between(builder);
  }
}

} // namespace

std::shared_ptr<const net> make_resnet(const std::string& model,
                                       const resnet_depth& depth,
                                       const data_shape& data) {
  net_builder builder{model, data};
  builder.expect_images(1);
  stage_style style{
    [](net_builder& x, const std::string& name) { x.batch_norm(name); },
    "shortcut"};
  conv(builder, "conv1", stem_channels, {.size = 3, .padding = 1});
  style.normalize(builder, "bn1");
  builder.relu();
  stages(builder, depth, style, [](net_builder&) {});
  builder.global_average().linear("linear", data.classes);
  return builder.finish();
}

void group_resnet_options::describe(option_visitor& visitor) {
  visitor.integer("group_channels", group_channels, at_least(1),
                  "channels per normalization group");
  visitor.real("drop_rate", drop_rate, between_open(0, 1),
               "channel dropout probability before each stage");
  visitor.real("last_drop_rate", last_drop_rate, between_open(0, 1),
               "dropout probability before the last layer");
}

std::shared_ptr<const net>
make_group_resnet(const std::string& model, const resnet_depth& depth,
                  const data_shape& data, const group_resnet_options& options) {
  net_builder builder{model, data};
  builder.expect_images(1);
  stage_style style{[&](net_builder& target, const std::string& name) {
                      target.group_norm(name, options.group_channels);
                    },
                    "downsample"};
  auto drop = [&](net_builder& x) { x.channel_dropout(options.drop_rate); };
  conv(builder, "conv1", stem_channels, {.size = 7, .stride = 2, .padding = 3});
  style.normalize(builder, "bn1");
  builder.relu().max_pool({.size = 3, .stride = 2, .padding = 1});
  drop(builder);
  stages(builder, depth, style, drop);
  builder.global_average().dropout(options.last_drop_rate);
  builder.linear("fc", data.classes);
  return builder.finish();
}

} // namespace caps
