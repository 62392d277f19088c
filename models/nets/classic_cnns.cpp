// The built-in small convolutional networks: LeNet-5, CNN1, CNN2 and AlexNet.

#include "models/nets/classic_cnns.hpp"

#include "models/nets/net_builder.hpp"

#include <algorithm>

namespace caps {

namespace {

// Dropout rates from PyTorch's example.
constexpr double features_drop_rate = 0.25;
constexpr double hidden_drop_rate = 0.5;

constexpr int64_t hidden_units = 4096;

} // namespace

void lenet5_options::describe(option_visitor& visitor) {
  visitor.boolean("padding", padding,
                  "pad images smaller than 32 x 32 by 2 pixels on each side");
}

std::shared_ptr<const net> make_lenet5(const data_shape& data,
                                       const lenet5_options& options) {
  constexpr int64_t field = 32;
  net_builder builder{"lenet5", data};
  builder.expect_images(options.padding ? 12 : 16);
  auto is_small = std::min(data.sample[1], data.sample[2]) < field;
  auto padding = options.padding && is_small ? 2 : 0;
  builder.conv("conv1",
               {.filters = 6, .kernel = {.size = 5, .padding = padding}});
  builder.relu().max_pool(pool_2x2);
  builder.conv("conv2", {.filters = 16, .kernel = {.size = 5}});
  builder.relu().max_pool(pool_2x2);
  builder.flatten();
  builder.linear("fc1", 120).relu();
  builder.linear("fc2", 84).relu();
  builder.linear("fc3", data.classes);
  return builder.finish();
}

std::shared_ptr<const net> make_cnn1(const data_shape& data) {
  net_builder builder{"cnn1", data};
  builder.expect_images(6);
  builder.conv("conv1", {.filters = 32, .kernel = {.size = 3}}).relu();
  builder.conv("conv2", {.filters = 64, .kernel = {.size = 3}}).relu();
  builder.max_pool(pool_2x2).dropout(features_drop_rate).flatten();
  builder.linear("fc1", 128).relu().dropout(hidden_drop_rate);
  builder.linear("fc2", data.classes);
  return builder.finish();
}

std::shared_ptr<const net> make_cnn2(const data_shape& data) {
  net_builder builder{"cnn2", data};
  builder.expect_images(4);
  builder.conv("conv1", {.filters = 32, .kernel = {.size = 3, .padding = 1}});
  builder.relu().max_pool(pool_2x2);
  builder.conv("conv2", {.filters = 64, .kernel = {.size = 3, .padding = 1}});
  builder.relu().max_pool(pool_2x2);
  builder.dropout(features_drop_rate).flatten();
  builder.linear("fc1", 512).relu().dropout(hidden_drop_rate);
  builder.linear("fc2", data.classes);
  return builder.finish();
}

void alexnet_options::describe(option_visitor& visitor) {
  visitor.real("dropout", dropout, between_open(0, 1),
               "dropout probability before each hidden layer");
}

std::shared_ptr<const net> make_alexnet(const data_shape& data,
                                        const alexnet_options& options) {
  net_builder builder{"alexnet", data};
  builder.expect_images(15);
  // Indices follow `nn.Sequential`, which also counts ReLU and pooling.
  auto conv = [&](const char* name, int64_t filters, int64_t stride = 1) {
    builder.conv(name, {.filters = filters,
                        .kernel = {.size = 3, .stride = stride, .padding = 1}});
    builder.relu();
  };
  conv("features.0", 64, 2);
  builder.max_pool(pool_2x2);
  conv("features.3", 192);
  builder.max_pool(pool_2x2);
  conv("features.6", 384);
  conv("features.8", 256);
  conv("features.10", 256);
  builder.max_pool(pool_2x2).flatten();
  builder.dropout(options.dropout).linear("classifier.1", hidden_units).relu();
  builder.dropout(options.dropout).linear("classifier.4", hidden_units).relu();
  builder.linear("classifier.6", data.classes);
  return builder.finish();
}

} // namespace caps
