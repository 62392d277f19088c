#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/nets/layers.hpp"
#include "tests/models/nets/support.hpp"

#include <ATen/ops/allclose.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/conv2d.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/ones.h>
#include <ATen/ops/where.h>

namespace layers_test {

using namespace caps;
using test::generator;

namespace {

/// The tensors of a layer that was added to an empty layout.
struct layer_fixture {
  parameter_layout layout;
  std::vector<at::Tensor> parameters;
  std::vector<at::Tensor> buffers;

  /// Creates parameters filled with `value` and buffers with their initial
  /// values.
  void fill(double value) {
    for (const auto& entry : layout.entries())
      parameters.push_back(at::empty(entry.shape, at::kDouble).fill_(value));
    for (const auto& entry : layout.buffers())
      buffers.push_back(
        at::empty(entry.shape, at::kDouble).fill_(entry.initial));
  }

  forward_pass pass(bool training, at::Generator random = {}) const {
    return {parameters, buffers, training, std::move(random)};
  }
};

at::Tensor normal(at::IntArrayRef shape) {
  return at::empty(shape, at::kDouble).normal_(3, 2, generator(4));
}

} // namespace

TEST_CASE("a window computes its output size", "[layers]") {
  CHECK(window{.size = 5}.positions(28) == 24);
  CHECK(window{.size = 5, .padding = 2}.positions(28) == 28);
  CHECK(window{.size = 2, .stride = 2}.positions(7) == 3);
  CHECK(window{.size = 3, .stride = 2, .padding = 1}.positions(32) == 16);
  CHECK(window{.size = 3}.positions(2) == 0);
}

TEST_CASE("conv2d has the expected shape, cost and output", "[layers]") {
  layer_fixture fixture;
  conv2d conv{fixture.layout,
              "conv",
              {2, 4, 5},
              {.filters = 3, .kernel = {.size = 3, .stride = 1}}};
  fixture.fill(1);
  CHECK(conv.out().channels == 3);
  CHECK(conv.out().height == 2);
  CHECK(conv.out().width == 3);
  CHECK(conv.multiply_adds() == 3 * 2 * 3 * 2 * 9);
  // A kernel of ones adds up 2 x 3 x 3 ones, the bias one more.
  auto y = conv(fixture.pass(false), at::ones({1, 2, 4, 5}, at::kDouble));
  CHECK(at::equal(y, at::ones({1, 3, 2, 3}, at::kDouble) * 19));
}

TEST_CASE("a convolution without bias has one parameter", "[layers]") {
  layer_fixture fixture;
  conv2d conv{fixture.layout,
              "conv",
              {1, 3, 3},
              {.filters = 2, .kernel = {.size = 3}, .bias = false}};
  fixture.fill(2);
  REQUIRE(fixture.layout.entries().size() == 1);
  auto y = conv(fixture.pass(false), at::ones({1, 1, 3, 3}, at::kDouble));
  CHECK(at::equal(y, at::ones({1, 2, 1, 1}, at::kDouble) * 18));
}

TEST_CASE("conv2d of one channel matches LibTorch in training", "[layers]") {
  auto kernel = GENERATE(window{.size = 1}, window{.size = 5, .padding = 2},
                         window{.size = 3, .stride = 2, .padding = 1});
  auto bias = GENERATE(true, false);
  layer_fixture fixture;
  conv2d conv{fixture.layout,
              "conv",
              {1, 8, 11},
              {.filters = 3, .kernel = kernel, .bias = bias}};
  for (const auto& entry : fixture.layout.entries())
    fixture.parameters.push_back(normal(entry.shape));
  auto input = normal({2, 1, 11, 8}).transpose(2, 3);
  auto expected = at::conv2d(input, fixture.parameters[0],
                             bias ? fixture.parameters[1] : at::Tensor{},
                             kernel.stride, kernel.padding);
  CHECK(at::allclose(conv(fixture.pass(true), input), expected, 1e-12, 1e-12));
}

TEST_CASE("training updates running statistics as torch does", "[layers]") {
  layer_fixture fixture;
  batch_norm norm{fixture.layout, "bn", 2};
  fixture.fill(1);
  CHECK(fixture.layout.buffers()[0].name == "bn.running_mean");
  CHECK(fixture.layout.buffers()[1].name == "bn.running_var");
  auto input = normal({4, 2, 3, 3});
  auto y = norm(fixture.pass(true), input);
  auto mean = input.mean({0, 2, 3});
  auto unbiased = input.transpose(0, 1).flatten(1).var(1, true);
  CHECK(at::allclose(fixture.buffers[0], mean * 0.1, 1e-12));
  CHECK(at::allclose(fixture.buffers[1], unbiased * 0.1 + 0.9, 1e-12));
  // The batch itself is normalized with the biased variance, then shifted.
  auto biased = input.transpose(0, 1).flatten(1).var(1, false);
  auto expected = (input - mean.view({1, 2, 1, 1}))
                    / (biased.view({1, 2, 1, 1}) + 1e-5).sqrt()
                  + 1;
  CHECK(at::allclose(y, expected, 1e-10, 1e-10));
}

TEST_CASE("evaluation reads running statistics only", "[layers]") {
  layer_fixture fixture;
  batch_norm norm{fixture.layout, "bn", 2};
  fixture.fill(1);
  fixture.buffers[0].fill_(5);
  fixture.buffers[1].fill_(4 - 1e-5);
  auto input = normal({1, 2, 1, 1});
  auto y = norm(fixture.pass(false), input);
  CHECK(at::allclose(y, (input - 5) / 2 + 1, 1e-12));
  CHECK(fixture.buffers[0][0].item<double>() == 5);
  CHECK(fixture.buffers[1][0].item<double>() == 4 - 1e-5);
}

TEST_CASE("batch normalization refuses to train on one value", "[layers]") {
  layer_fixture fixture;
  batch_norm norm{fixture.layout, "bn", 2};
  fixture.fill(1);
  CHECK_THROWS_AS(norm(fixture.pass(true), normal({1, 2, 1, 1})), input_error);
  CHECK_NOTHROW(norm(fixture.pass(true), normal({1, 2, 1, 2})));
}

TEST_CASE("group normalization standardizes each group of a sample",
          "[layers]") {
  layer_fixture fixture;
  group_norm norm{fixture.layout, "gn", 6, 3};
  fixture.fill(1);
  auto y = norm(fixture.pass(true), normal({2, 6, 4, 4}));
  auto groups = y.view({2, 3, -1}) - 1;
  auto zero = at::zeros({2, 3}, at::kDouble);
  CHECK(at::allclose(groups.mean(2), zero, 0, 1e-12));
  CHECK(at::allclose(groups.var(2, false), zero + 1, 1e-4));
}

TEST_CASE("dropout draws from the given generator only", "[layers]") {
  layer_fixture fixture;
  dropout drop{0.25};
  auto input = at::ones({100, 200}, at::kDouble);
  auto global = at::detail::getDefaultCPUGenerator();
  auto before = global.get_state();
  auto y = drop(fixture.pass(true, generator(9)), input);
  CHECK(at::equal(global.get_state(), before));
  CHECK(at::equal(y, drop(fixture.pass(true, generator(9)), input)));
  CHECK_FALSE(at::equal(y, drop(fixture.pass(true, generator(10)), input)));
  // A quarter is dropped, and the rest is scaled to preserve the mean.
  auto kept = y.ne(0).to(at::kDouble).mean().item<double>();
  CHECK(std::abs(kept - 0.75) < 0.01);
  CHECK(y.max().item<double>() == Approx(1 / 0.75));
  CHECK(at::equal(input, at::ones({100, 200}, at::kDouble)));
}

TEST_CASE("channel dropout keeps or drops a channel whole", "[layers]") {
  layer_fixture fixture;
  dropout drop{0.25, dropout::unit::channel};
  auto y = drop(fixture.pass(true, generator(9)),
                at::ones({50, 40, 3, 2}, at::kDouble));
  auto channels = y.flatten(2);
  CHECK(at::equal(channels.amin(2), channels.amax(2)));
  auto kept = channels.amax(2).ne(0).to(at::kDouble).mean().item<double>();
  CHECK(std::abs(kept - 0.75) < 0.03);
  CHECK(y.max().item<double>() == Approx(1 / 0.75));
}

TEST_CASE("dropout is the identity in evaluation or with probability 0",
          "[layers]") {
  layer_fixture fixture;
  auto input = normal({3, 3});
  CHECK(dropout{0.5}(fixture.pass(false), input).is_same(input));
  CHECK(dropout{0}(fixture.pass(true), input).is_same(input));
}

TEST_CASE("dropout without a generator is refused", "[layers]") {
  layer_fixture x;
  CHECK_THROWS_AS(dropout{0.5}(x.pass(true), normal({3, 3})), caps::error);
}

} // namespace layers_test
