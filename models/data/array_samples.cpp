#include "models/data/array_samples.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <cmath>

namespace caps {

void check_finite_array(const file_array& array) {
  if (!array.is_real())
    return;
  with_type_of(array, [&](auto type) {
    auto count = array.numel();
    for (int64_t i = 0; i < count; ++i) {
      auto x = static_cast<double>(
        element_at<decltype(type)>(array.bytes.data(), i));
      if (std::isfinite(x))
        continue;
      auto per_sample = count / array.size();
      throw data_error(fmt::format("{}: sample {} has the non-finite value {} "
                                   "at element {}; remove or impute it",
                                   array.origin, i / per_sample, x,
                                   i % per_sample));
    }
  });
}

array_samples::array_samples(file_array array, bool channels_last)
  : numbers_(std::move(array)), channels_last_(channels_last) {
  const auto& x = numbers();
  if (x.shape.empty() || x.bytes.empty())
    throw data_error(fmt::format("{}: holds no samples", x.origin));
  check_finite_array(x);
  bytes_ = x.bytes.size() / static_cast<size_t>(x.size());
  digest_ = checksum(x.bytes);
}

} // namespace caps
