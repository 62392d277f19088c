#include "models/nets/lenet5.hpp"

#include "models/nets/net_builder.hpp"

#include <algorithm>

namespace caps {

void lenet5_options::describe(option_visitor& visitor) {
  visitor.boolean("padding", padding,
                  "pad images smaller than 32 x 32 by 2 pixels on each side");
}

std::shared_ptr<const net> make_lenet5(const data_shape& data,
                                       const lenet5_options& options) {
  constexpr int64_t field = 32;
  net_builder b{"lenet5", data};
  b.expect_images(options.padding ? 12 : 16);
  auto is_small = std::min(data.sample[1], data.sample[2]) < field;
  auto padding = options.padding && is_small ? 2 : 0;
  b.conv("conv1", {.filters = 6, .kernel = {.size = 5, .padding = padding}});
  b.relu().max_pool({.size = 2, .stride = 2});
  b.conv("conv2", {.filters = 16, .kernel = {.size = 5}});
  b.relu().max_pool({.size = 2, .stride = 2});
  b.flatten();
  b.linear("fc1", 120).relu();
  b.linear("fc2", 84).relu();
  b.linear("fc3", data.classes);
  return b.finish();
}

} // namespace caps
