// Next-token prediction on consecutive windows of a token sequence.

#include "models/data/token_dataset.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"

#include <ATen/ops/empty.h>

#include <array>
#include <utility>

namespace caps {

token_dataset::token_dataset(token_sequence tokens, int64_t length,
                             int64_t vocabulary)
  : tokens_(std::move(tokens)), length_(length), vocabulary_(vocabulary),
    digest_(hash_ranges(tokens_.bytes(),
                        std::array{tokens_.size(), length, vocabulary})) {}

batch token_dataset::gather(std::span<const int64_t> indices, at::ScalarType,
                            const augmentation& augmentation,
                            random_stream*) const {
  if (augmentation.enabled())
    throw input_error("crop and flip require images, but the samples are text");
  // A window has one extra token, because the targets are the inputs shifted by
  // one.
  auto windows = at::empty({std::ssize(indices), length_ + 1}, at::kLong);
  auto out = windows.data_ptr<int64_t>();
  for (auto i : indices) {
    check_sample(i);
    for (int64_t k = 0; k <= length_; ++k)
      *out++ = tokens_[i * length_ + k];
  }
  return {windows.narrow(1, 0, length_).contiguous(),
          windows.narrow(1, 1, length_).contiguous()};
}

} // namespace caps
