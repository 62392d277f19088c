// The built-in VGG models.

#include "models/nets/vgg.hpp"

#include "models/nets/net_builder.hpp"

#include <fmt/format.h>

#include <array>

namespace caps {

namespace {

constexpr std::array<int64_t, 5> stage_channels{64, 128, 256, 512, 512};

} // namespace

void vgg_options::describe(option_visitor& visitor) {
  visitor.choice("norm", norm, {"batch", "group", "none"},
                 "normalization after each convolution");
  visitor.integer("group_channels", group_channels, at_least(1),
                  "channels per group when norm is group");
  visitor.integers("hidden", hidden, at_least(1),
                   "number of units in each hidden layer of the classifier. If "
                   "empty, the classifier is one linear layer");
  visitor.real("dropout", dropout, between_open(0, 1),
               "dropout probability after each hidden layer");
  if (norm != "group")
    visitor.mark_ineffective("group_channels", "norm is not \"group\"");
  if (hidden.empty())
    visitor.mark_ineffective("dropout", "there are no hidden layers");
}

std::shared_ptr<const net> make_vgg(const std::string& model,
                                    const vgg_depth& depth,
                                    const data_shape& data,
                                    const vgg_options& options) {
  net_builder builder{model, data};
  builder.expect_images(32);
  // Indices follow `nn.Sequential`, which also counts ReLU and pooling.
  auto index = 0;
  auto next_name = [&] { return fmt::format("features.{}", index++); };
  for (size_t stage = 0; stage < depth.size(); ++stage) {
    for (int64_t i = 0; i < depth[stage]; ++i) {
      builder.conv(next_name(), {.filters = stage_channels[stage],
                                 .kernel = {.size = 3, .padding = 1}});
      if (options.norm == "batch")
        builder.batch_norm(next_name());
      else if (options.norm == "group")
        builder.group_norm(next_name(), options.group_channels);
      builder.relu();
      ++index;
    }
    builder.max_pool(pool_2x2);
    ++index;
  }
  builder.flatten();
  std::string last = options.hidden.empty() ? "classifier" : "classifier.0";
  for (size_t i = 0; i < options.hidden.size(); ++i) {
    builder.linear(last, options.hidden[i]).relu().dropout(options.dropout);
    last = fmt::format("classifier.{}", 3 * (i + 1));
  }
  builder.linear(last, data.classes);
  return builder.finish();
}

} // namespace caps
