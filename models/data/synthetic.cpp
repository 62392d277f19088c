// Generates a synthetic image dataset, which needs no download.

#include "messages/base/checked_arithmetic.hpp"
#include "models/data/factories.hpp"
#include "models/data/image_dataset.hpp"
#include "models/tensor/memory.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace caps {

namespace {

constexpr double gray = 127.5;
/// Pixel standard deviation in gray levels; four standard deviations fit in a
/// byte.
constexpr double contrast = 31;
/// Grid spacing of the class means, in pixels. Smooth means give convolutions
/// spatial structure to learn.
constexpr int64_t knot_distance = 4;

/// Appends a smooth random channel: normal values on a coarse grid,
/// interpolated bilinearly.
void add_smooth_plane(std::vector<double>& out, int64_t height, int64_t width,
                      random_stream& stream) {
  auto columns = width / knot_distance + 2;
  auto rows = height / knot_distance + 2;
  std::vector<double> knots(static_cast<size_t>(rows * columns));
  for (auto& knot : knots)
    knot = stream.normal();
  for (int64_t y = 0; y < height; ++y)
    for (int64_t x = 0; x < width; ++x) {
      auto corner
        = knots.data() + y / knot_distance * columns + x / knot_distance;
      auto v = static_cast<double>(y % knot_distance) / knot_distance;
      auto u = static_cast<double>(x % knot_distance) / knot_distance;
      out.push_back(
        (1 - v) * ((1 - u) * corner[0] + u * corner[1])
        + v * ((1 - u) * corner[columns] + u * corner[columns + 1]));
    }
}

/// Generates images as a class mean plus independent Gaussian pixel noise with
/// standard deviation `noise`. Class means are on average 2 apart, so the Bayes
/// error between two classes is about Phi(-1 / noise) for any image size, where
/// Phi is the standard normal CDF.
class synthetic_factory : public dataset_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer("train", train_, at_least(1), "number of training images");
    visitor.integer("test", test_, at_least(1), "number of test images");
    visitor.integer("classes", classes_, at_least(1),
                    "number of classes, balanced in size");
    visitor.integer("channels", channels_, at_least(1),
                    "number of channels per image");
    visitor.integer("height", height_, at_least(1), "image height in pixels");
    visitor.integer("width", width_, at_least(1), "image width in pixels");
    visitor.real("noise", noise_, between(0, 1e12),
                 "noise standard deviation, relative to half the distance "
                 "between class means; 0.3 is easy, 1 is hard");
  }

  bool reads_files() const override { return false; }

  dataset_pair make(const data_source& source) const override {
    check_size();
    auto means = draw_means({source.seed, -1, "data means"});
    return make_image_datasets(
      draw_images(train_, means, {source.seed, -1, "data train"}),
      draw_images(test_, means, {source.seed, -1, "data test"}),
      source.saved.get());
  }

private:
  void check_size() const {
    auto size = static_cast<double>(
      checked_product({channels_, height_, width_},
                      "data.channels, height and width: the size of an image"));
    require_memory(
      static_cast<double>(train_ + test_) * (size + sizeof(int64_t))
        + static_cast<double>(classes_) * size * sizeof(double),
      "data.train, test, classes, channels, height and width: the images");
  }

  size_t pixels() const {
    return static_cast<size_t>(channels_ * height_ * width_);
  }

  /// Returns the concatenated class means, centered and scaled to a mean
  /// squared pairwise distance of 4.
  std::vector<double> draw_means(random_stream stream) const {
    std::vector<double> result;
    for (int64_t i = 0; i < classes_ * channels_; ++i)
      add_smooth_plane(result, height_, width_, stream);
    // Center each pixel over the classes. A single class is left alone, because
    // it would become zero and could not be scaled.
    auto n = static_cast<double>(classes_);
    if (classes_ > 1)
      for (size_t pixel = 0; pixel < pixels(); ++pixel) {
        double sum = 0;
        for (auto i = pixel; i < result.size(); i += pixels())
          sum += result[i];
        for (auto i = pixel; i < result.size(); i += pixels())
          result[i] -= sum / n;
      }
    // For n centered points, the mean squared pairwise distance is 2 squares /
    // (n - 1).
    auto squares
      = std::inner_product(result.begin(), result.end(), result.begin(), 0.0);
    auto scale = std::sqrt(2 * std::max(n - 1, 1.0) / squares);
    for (auto& value : result)
      value *= scale;
    return result;
  }

  image_set draw_images(int64_t count, const std::vector<double>& means,
                        random_stream stream) const {
    image_set result{channels_, height_, width_, classes_, {}, {}};
    for (int64_t i = 0; i < count; ++i)
      result.labels.push_back(i % classes_);
    stream.shuffle(std::span{result.labels});
    // Scale signal and noise together, so that the pixels fit into a byte at
    // any noise.
    auto variance_of_means = 2.0 / static_cast<double>(pixels());
    auto level = contrast / std::sqrt(variance_of_means + noise_ * noise_);
    result.pixels.reserve(static_cast<size_t>(count) * pixels());
    for (auto label : result.labels) {
      auto mean = means.data() + static_cast<size_t>(label) * pixels();
      for (size_t k = 0; k < pixels(); ++k) {
        auto intensity = gray + level * (mean[k] + noise_ * stream.normal());
        result.pixels.push_back(
          static_cast<uint8_t>(std::clamp(std::round(intensity), 0.0, 255.0)));
      }
    }
    return result;
  }

  int64_t train_ = 6'000;
  int64_t test_ = 1'000;
  int64_t classes_ = 10;
  int64_t channels_ = 1;
  int64_t height_ = 28;
  int64_t width_ = 28;
  double noise_ = 0.4;
};

} // namespace

std::unique_ptr<dataset_factory> make_synthetic_factory() {
  return std::make_unique<synthetic_factory>();
}

} // namespace caps
