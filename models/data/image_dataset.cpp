// An in-memory dataset of uint8 images. MNIST, CIFAR and the synthetic images
// use it. The file also measures the mean and standard deviation of each
// channel, with which batches are normalized.

#include "models/data/image_dataset.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "models/data/partition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>

namespace caps {

namespace {

/// Returns the pixels as an array that keeps `images` alive.
std::shared_ptr<const array_samples>
pixel_samples(const std::shared_ptr<const image_set>& images) {
  return std::make_shared<array_samples>(
    file_array{
      /*origin=*/"",
      at::kByte,
      {images->size(), images->channels, images->height, images->width},
      std::as_bytes(std::span{images->pixels}),
      images},
    /*channels_last=*/false, at::kFloat);
}

} // namespace

std::vector<channel_statistics> measure(const image_set& images) {
  // Use four histograms: adjacent pixels are often equal, which would serialize
  // the increments of a single counter.
  using histogram = std::array<std::array<int64_t, 256>, 4>;
  auto channels = static_cast<size_t>(images.channels);
  auto plane = static_cast<size_t>(images.plane());
  std::vector<histogram> counts(channels, histogram{});
  auto in = images.pixels.data();
  for (int64_t i = 0; i < images.size(); ++i)
    for (auto& count : counts) {
      size_t k = 0;
      for (; k + 4 <= plane; k += 4)
        for (size_t lane = 0; lane < 4; ++lane)
          ++count[lane][in[k + lane]];
      for (; k < plane; ++k)
        ++count[0][in[k]];
      in += plane;
    }
  std::vector<channel_statistics> result;
  for (const auto& lanes : counts) {
    std::array<int64_t, 256> sums{};
    for (const auto& lane : lanes)
      std::ranges::transform(sums, lane, sums.begin(), std::plus<>{});
    result.push_back(statistics_of_bytes(sums));
  }
  return result;
}

image_dataset::image_dataset(image_set images,
                             const std::vector<channel_statistics>& statistics)
  : image_dataset(std::make_shared<const image_set>(std::move(images)),
                  statistics) {}

image_dataset::image_dataset(std::shared_ptr<const image_set> images,
                             const std::vector<channel_statistics>& statistics)
  : file_dataset(pixel_samples(images), all_samples(images->size()),
                 {images->labels, {}, images->classes}, statistics),
    images_(std::move(images)) {}

uint64_t image_dataset::digest() const {
  return hash_ranges(images_->pixels, images_->labels, shape().sample);
}

dataset_pair make_image_datasets(image_set train, image_set test,
                                 const preprocessing* saved,
                                 std::vector<std::string> class_names) {
  if (train.channels != test.channels || train.height != test.height
      || train.width != test.width)
    throw data_error(fmt::format(
      "training images are {} x {} x {}, but test images are {} x {} x {}",
      train.channels, train.height, train.width, test.channels, test.height,
      test.width));
  auto transform = std::make_shared<preprocessing>();
  transform->divisor = 255;
  transform->statistics = measure(train);
  transform->reuse_statistics(saved);
  transform->class_names
    = class_names.empty() ? index_names(train.classes) : std::move(class_names);
  const auto& statistics = transform->statistics;
  return {std::make_shared<image_dataset>(std::move(train), statistics),
          std::make_shared<image_dataset>(std::move(test), statistics),
          transform};
}

} // namespace caps
