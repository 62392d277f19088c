#pragma once

#include "models/data/dataset.hpp"

#include <c10/core/Device.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

namespace caps {

/// A dataset cached on a device, with on-device gathering and augmentation.
/// Batches are bit-identical to those of `dataset::gather`.
class device_samples {
public:
  /// Larger datasets are not cached, to leave GPU memory for models.
  static constexpr int64_t bytes_max = int64_t{4} << 30;

  /// @param type dtype of the batches
  device_samples(const dataset& samples, at::ScalarType type,
                 c10::Device device);

  /// Device memory that the cached inputs would need.
  static int64_t bytes(const dataset& samples, at::ScalarType type);

  /// Whether the samples are images, as augmentation requires.
  bool has_images() const noexcept { return black_.defined(); }

  /// Like `dataset::gather`.
  /// @pre the indices are valid, and augmentation is enabled only for images
  batch gather(std::span<const int64_t> indices, const augmentation& transform,
               random_stream* stream) const;

private:
  /// Shifts and flips each image.
  /// @param positions shape [n, 3]: row offset, column offset, flip
  at::Tensor crop_and_flip(const at::Tensor& images,
                           const at::Tensor& positions) const;

  batch all_;
  /// The normalized value of a black pixel, with which crops are padded. It has
  /// shape [channels, 1], and is undefined for non-image data.
  at::Tensor black_;
};

/// Lazily created copies of one dataset, per device and dtype.
/// Each `dataset` has one, from which `gather_on` serves batches on a GPU.
class device_copies {
public:
  /// Returns the copy, or null if the dataset is too large.
  const device_samples* find(const dataset& samples, at::ScalarType type,
                             c10::Device device);

private:
  struct copy {
    c10::Device device;
    at::ScalarType type;
    std::unique_ptr<const device_samples> samples;
  };

  std::mutex mutex_;
  std::vector<copy> copies_;
};

} // namespace caps
