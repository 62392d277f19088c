#pragma once

#include "models/io/array.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// The storage behind a `file_dataset`: random access to raw, unnormalized
/// samples in an array or in image files. Shared by all threads.
class sample_source {
public:
  virtual ~sample_source() = default;

  /// Dtype and shape [n, ...] of the samples. Use `read` to access the data.
  const file_array& numbers() const noexcept { return numbers_; }

  /// Whether images are stored channels-last (HWC).
  bool channels_last() const noexcept { return channels_last_; }

  /// Returns the bytes of a sample. They may be stored in the scratch buffer
  /// `scratch`, and then stay valid until it is reused.
  virtual const std::byte* read(int64_t sample,
                                std::vector<std::byte>& scratch) const = 0;

  /// Whether samples are stored as plain arrays, unlike JPEG or PNG files. Only
  /// such samples are cached on a GPU.
  virtual bool is_decoded() const { return true; }

  /// The largest number of samples from which statistics are computed.
  virtual int64_t statistics_samples_max() const { return numbers_.size(); }

  /// A hash of the content of all samples.
  virtual uint64_t digest() const = 0;

protected:
  sample_source(file_array numbers, bool channels_last)
    : numbers_(std::move(numbers)), channels_last_(channels_last) {}

private:
  file_array numbers_;
  bool channels_last_;
};

/// Samples stored in a single array.
class array_samples final : public sample_source {
public:
  /// @throws data_error if the array is empty or has a non-finite value
  array_samples(file_array array, bool channels_last);

  uint64_t digest() const override { return digest_; }

  const std::byte* read(int64_t sample,
                        std::vector<std::byte>&) const override {
    return numbers().bytes.data() + static_cast<size_t>(sample) * bytes_;
  }

private:
  size_t bytes_ = 0;
  uint64_t digest_ = 0;
};

/// Throws `data_error` naming the first sample of an array of shape [n, ...]
/// that has a NaN or an infinity.
void check_finite_array(const file_array& array);

} // namespace caps
