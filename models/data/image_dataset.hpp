#pragma once

#include "models/data/file_dataset.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace caps {

/// Labeled uint8 images.
struct image_set {
  int64_t channels = 0;
  int64_t height = 0;
  int64_t width = 0;
  int64_t classes = 0;
  /// Contiguous, with shape [size, channels, height, width].
  std::vector<uint8_t> pixels;
  /// One label in [0, classes) per image.
  std::vector<int64_t> labels;

  int64_t size() const noexcept { return static_cast<int64_t>(labels.size()); }

  /// Pixels of one channel.
  int64_t plane() const noexcept { return height * width; }
};

/// Computes the statistics of all channels in one pass.
std::vector<channel_statistics> measure(const image_set& images);

/// An in-memory dataset of uint8 images, for MNIST, CIFAR and their variants.
/// Batches are normalized per channel, like those of any uint8 array.
class image_dataset : public file_dataset {
public:
  /// @pre `statistics` has one entry per channel, and the image set is
  ///   consistent
  image_dataset(image_set images,
                const std::vector<channel_statistics>& statistics);

  uint64_t digest() const override;

  /// The raw images.
  const image_set& images() const noexcept { return *images_; }

private:
  image_dataset(std::shared_ptr<const image_set> images,
                const std::vector<channel_statistics>& statistics);

  std::shared_ptr<const image_set> images_;
};

/// Makes both splits, standardized with the statistics of `saved` (the
/// preprocessing from a weight file) if they fit the images, and otherwise with
/// those of the training images.
/// @param class_names empty if the classes only have indices
/// @throws data_error if the splits differ in shape
dataset_pair make_image_datasets(image_set train, image_set test,
                                 const preprocessing* saved = nullptr,
                                 std::vector<std::string> class_names = {});

} // namespace caps
