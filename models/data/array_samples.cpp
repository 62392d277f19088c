// The storage behind a `file_dataset`: raw, unnormalized samples in a single
// array. The constructor refuses NaN and infinity, and hashes the content.

#include "models/data/array_samples.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <cmath>

namespace caps {

bool is_finite_in(at::ScalarType dtype, double value) {
  return dtype == at::kDouble ? std::isfinite(value)
                              : std::isfinite(static_cast<float>(value));
}

void check_finite_array(const file_array& array, at::ScalarType dtype) {
  // Only floating-point arrays can hold such values.
  if (!array.is_real())
    return;
  with_type_of(array, [&](auto type) {
    auto count = array.numel();
    for (int64_t i = 0; i < count; ++i) {
      auto value = static_cast<double>(
        element_at<decltype(type)>(array.bytes.data(), i));
      if (is_finite_in(dtype, value))
        continue;
      auto per_sample = count / array.size();
      if (std::isfinite(value))
        throw data_error(
          fmt::format("{}: sample {} has the value {} at element {}, which {}",
                      array.origin, i / per_sample, value, i % per_sample,
                      float32_overflow));
      throw data_error(fmt::format("{}: sample {} has the non-finite value {} "
                                   "at element {}; remove or impute it",
                                   array.origin, i / per_sample, value,
                                   i % per_sample));
    }
  });
}

array_samples::array_samples(file_array array, bool channels_last,
                             at::ScalarType dtype)
  : numbers_(std::move(array)), channels_last_(channels_last) {
  check_finite_array(numbers_, dtype);
  if (numbers_.size() > 0)
    bytes_ = numbers_.bytes.size() / static_cast<size_t>(numbers_.size());
  digest_ = checksum(numbers_.bytes);
}

} // namespace caps
