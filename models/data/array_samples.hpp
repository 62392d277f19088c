#pragma once

#include "models/io/array.hpp"

#include <cstddef>
#include <cstdint>

namespace caps {

/// The storage behind a `file_dataset`: raw, unnormalized samples in a single
/// array. Shared by all threads.
class array_samples {
public:
  /// @throws data_error if a value is not finite in `dtype`
  array_samples(file_array array, bool channels_last, at::ScalarType dtype);

  /// Dtype and shape [n, ...] of the samples. Use `read` to access the data.
  const file_array& numbers() const noexcept { return numbers_; }

  /// Whether images are stored channels-last (HWC).
  bool channels_last() const noexcept { return channels_last_; }

  /// Returns the bytes of a sample.
  const std::byte* read(int64_t sample) const noexcept {
    return numbers_.bytes.data() + static_cast<size_t>(sample) * bytes_;
  }

  /// A hash of the content of all samples.
  uint64_t digest() const noexcept { return digest_; }

private:
  file_array numbers_;
  bool channels_last_;
  size_t bytes_ = 0;
  uint64_t digest_ = 0;
};

/// Throws `data_error` naming the first sample of an array of shape [n, ...]
/// that has a NaN, an infinity or a value that overflows `dtype`.
void check_finite_array(const file_array& array, at::ScalarType dtype);

/// Whether `value` is finite in `dtype`, which is float32 or float64.
bool is_finite_in(at::ScalarType dtype, double value);

/// Completes an error about a value that overflows float32.
inline constexpr auto float32_overflow
  = "overflows the model's float32; correct or rescale it, or set model.dtype "
    "= \"float64\"";

} // namespace caps
