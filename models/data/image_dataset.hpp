#pragma once

#include "models/data/dataset.hpp"
#include "models/data/preprocessing.hpp"

#include <array>
#include <cstdint>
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

/// Per-channel lookup tables from byte to normalized value. A lookup is faster
/// than the arithmetic and rounds only once.
template <class Real>
using byte_tables = std::vector<std::array<Real, 256>>;

template <class Real>
byte_tables<Real> byte_values(const std::vector<channel_statistics>& channels) {
  byte_tables<Real> result(channels.size());
  for (size_t c = 0; c < channels.size(); ++c)
    for (size_t byte = 0; byte < 256; ++byte)
      result[c][byte]
        = static_cast<Real>((static_cast<double>(byte) / 255 - channels[c].mean)
                            / channels[c].deviation);
  return result;
}

/// Computes channel statistics from a histogram of byte values.
channel_statistics statistics_of_bytes(const std::array<int64_t, 256>& counts);

/// Computes the statistics of all channels in one pass.
std::vector<channel_statistics> measure(const image_set& images);

/// An in-memory dataset of uint8 images, for MNIST, CIFAR and their variants.
/// Batches are normalized per channel as (byte / 255 - mean) / standard
/// deviation. Random crops pad with black (byte 0) and precede the flip.
class image_dataset : public dataset {
public:
  /// @pre `statistics` has one entry per channel, and the image set is
  ///   consistent
  image_dataset(image_set images,
                const std::vector<channel_statistics>& statistics);

  using dataset::gather;

  int64_t size() const override { return images_.size(); }

  data_shape shape() const override;

  std::span<const int64_t> labels() const override { return images_.labels; }

  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation& transform,
               random_stream* stream) const override;

  std::vector<double> black() const override;

  uint64_t digest() const override;

  /// The raw images.
  const image_set& images() const noexcept { return images_; }

private:
  template <class Real>
  void gather_into(Real* out, std::span<const int64_t> indices,
                   const byte_tables<Real>& values,
                   const augmentation& augmentation,
                   random_stream* stream) const;

  image_set images_;
  byte_tables<float> floats_;
  byte_tables<double> doubles_;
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
