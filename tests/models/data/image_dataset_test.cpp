#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/image_dataset.hpp"
#include "tests/models/data/support.hpp"
#include "tests/support/max_or_nan.hpp"

#include <ATen/core/Tensor.h>
#include <ATen/ops/equal.h>

#include <array>
#include <cmath>
#include <numeric>

namespace image_dataset_test {

using caps::augmentation;
using caps::image_dataset;
using caps::image_set;
using caps::random_stream;

namespace {

image_set example_images(int64_t count = 12) {
  image_set images{
    2, 5, 7, 4, caps::test::pattern(70u * static_cast<size_t>(count)), {}};
  for (int64_t i = 0; i < count; ++i)
    images.labels.push_back(i * 3 % 4);
  return images;
}

/// Reference implementation of zero padding and normalization.
double normalized(const image_set& images, int64_t i, int64_t c, int64_t row,
                  int64_t column) {
  double sum = 0, squares = 0;
  for (int64_t j = 0; j < images.size(); ++j)
    for (int64_t k = 0; k < 35; ++k) {
      auto value
        = images.pixels[static_cast<size_t>((j * 2 + c) * 35 + k)] / 255.0;
      sum += value;
      squares += value * value;
    }
  auto n = static_cast<double>(35 * images.size());
  auto mean = sum / n;
  auto deviation = std::sqrt(squares / n - mean * mean);
  auto inside = row >= 0 && row < 5 && column >= 0 && column < 7;
  auto byte
    = inside
        ? images
            .pixels[static_cast<size_t>((i * 2 + c) * 35 + row * 7 + column)]
        : uint8_t{0};
  return (byte / 255.0 - mean) / deviation;
}

} // namespace

TEST_CASE("pixels are normalized per channel", "[image_dataset]") {
  auto images = example_images();
  image_dataset data{images, caps::measure(images)};
  CHECK(data.shape().sample == std::vector<int64_t>{2, 5, 7});
  CHECK(data.shape().classes == 4);
  const std::vector<int64_t> indices{11, 0, 5, 5};
  auto doubles = data.gather(indices, at::kDouble);
  auto floats = data.gather(indices, at::kFloat);
  REQUIRE(doubles.input.sizes() == std::vector<int64_t>{4, 2, 5, 7});
  CHECK(floats.input.scalar_type() == at::kFloat);
  CHECK(at::equal(floats.input, doubles.input.to(at::kFloat)));
  for (int64_t n = 0; n < 4; ++n) {
    auto i = indices[static_cast<size_t>(n)];
    CHECK(doubles.target[n].item<int64_t>() == i * 3 % 4);
    for (int64_t c = 0; c < 2; ++c)
      for (int64_t k = 0; k < 35; ++k)
        CHECK(std::abs(doubles.input[n][c][k / 7][k % 7].item<double>()
                       - normalized(images, i, c, k / 7, k % 7))
              < 1e-12);
  }
  auto half = data.gather(indices, at::kBFloat16);
  CHECK(half.input.scalar_type() == at::kBFloat16);
}

TEST_CASE("a normalized training set has mean 0 and standard deviation 1",
          "[image_dataset]") {
  auto pair = caps::make_image_datasets(example_images(), example_images(3));
  std::vector<int64_t> all(12);
  std::iota(all.begin(), all.end(), 0);
  auto input = pair.train->gather(all, at::kDouble).input;
  for (int64_t c = 0; c < 2; ++c) {
    auto channel = input.select(1, c);
    CHECK(std::abs(channel.mean().item<double>()) < 1e-12);
    CHECK(std::abs(channel.square().mean().item<double>() - 1) < 1e-12);
  }
  // The test set is normalized with the training set's statistics.
  auto first = std::vector<int64_t>{0, 1, 2};
  CHECK(at::equal(pair.test->gather(first, at::kFloat).input,
                  pair.train->gather(first, at::kFloat).input));
}

TEST_CASE("a constant channel normalizes to zero", "[image_dataset]") {
  image_set images{1, 2, 2, 2, caps::test::bytes(12, 51), {0, 1, 0}};
  auto statistics = caps::measure(images);
  CHECK(statistics[0].mean == Approx(0.2));
  CHECK(statistics[0].deviation == 1);
  image_dataset data{images, statistics};
  CHECK(data.gather(std::vector<int64_t>{2}, at::kFloat)
          .input.abs()
          .max()
          .item<float>()
        < 1e-7f);
}

TEST_CASE("crop and flip follow their formula", "[image_dataset]") {
  auto images = example_images();
  image_dataset data{images, caps::measure(images)};
  for (auto change :
       {augmentation{3, true}, augmentation{9, false}, augmentation{0, true}}) {
    random_stream stream{5}, same{5};
    std::vector<int64_t> indices(40);
    for (size_t n = 0; n < indices.size(); ++n)
      indices[n] = static_cast<int64_t>(n) % 12;
    auto input = data.gather(indices, at::kDouble, change, &stream).input;
    double worst = 0;
    for (int64_t n = 0; n < 40; ++n) {
      int64_t down = 0, right = 0, mirrored = 0;
      auto padding = change.crop_padding;
      if (padding > 0) {
        auto places = static_cast<uint64_t>(2 * padding + 1);
        down = static_cast<int64_t>(same.below(places)) - padding;
        right = static_cast<int64_t>(same.below(places)) - padding;
      }
      if (change.flip)
        mirrored = static_cast<int64_t>(same.below(2));
      for (int64_t c = 0; c < 2; ++c)
        for (int64_t row = 0; row < 5; ++row)
          for (int64_t column = 0; column < 7; ++column) {
            auto from = mirrored ? 6 - column : column;
            auto expected
              = normalized(images, n % 12, c, row + down, from + right);
            worst = caps::test::max_or_nan(
              worst,
              std::abs(input[n][c][row][column].item<double>() - expected));
          }
    }
    CHECK(worst < 1e-12);
    CHECK(stream.next() == same.next()); // no extra random draws
  }
}

TEST_CASE("crop offsets and flips are uniformly distributed",
          "[image_dataset]") {
  // A white center pixel reveals the crop offset.
  image_set images{1, 5, 5, 1, caps::test::bytes(25), {0}};
  images.pixels[12] = 255;
  image_dataset data{images, {{0, 1}}};
  random_stream stream{1};
  std::vector<int64_t> indices(9'000, 0);
  auto input = data.gather(indices, at::kFloat, {1, false}, &stream).input;
  auto count = input.sum(0).reshape({25});
  for (int64_t k = 0; k < 25; ++k) {
    auto near = std::abs(k / 5 - 2) <= 1 && std::abs(k % 5 - 2) <= 1;
    CHECK(std::abs(count[k].item<double>() - (near ? 1'000 : 0))
          <= (near ? 120 : 0));
  }
  images.pixels[12] = 0;
  images.pixels[10] = 255;
  image_dataset left{images, {{0, 1}}};
  input = left.gather(indices, at::kFloat, {0, true}, &stream).input;
  auto mirrored = input.select(3, 4).sum().item<double>();
  CHECK(std::abs(mirrored - 4'500) < 200);
  CHECK(input.select(3, 0).sum().item<double>() == 9'000 - mirrored);
}

TEST_CASE("gather rejects invalid arguments", "[image_dataset]") {
  auto x = example_images();
  image_dataset data{x, caps::measure(x)};
  for (int64_t bad : {-1, 12})
    CHECK_THROWS_WITH(data.gather(std::vector<int64_t>{bad}, at::kFloat),
                      "sample index " + std::to_string(bad)
                        + " is out of range for a dataset of size 12");
  CHECK_THROWS_AS(
    data.gather(std::vector<int64_t>{0}, at::kFloat, {1, false}, nullptr),
    caps::error);
  CHECK(data.gather(std::vector<int64_t>{}, at::kFloat).input.size(0) == 0);
}

} // namespace image_dataset_test
