// Random crops and flips, for batches on the host and on a device.

#pragma once

#include "models/data/dataset.hpp"

#include <algorithm>
#include <cstdint>

namespace caps {

/// Crop offset and horizontal flip of one augmented image.
struct crop_flip {
  int64_t down = 0;
  int64_t right = 0;
  bool mirrored = false;
};

/// Samples a random crop offset and flip.
inline crop_flip draw(const augmentation& augmentation, random_stream& stream) {
  crop_flip result;
  if (augmentation.crop_padding > 0) {
    auto places = static_cast<uint64_t>(2 * augmentation.crop_padding + 1);
    result.down
      = static_cast<int64_t>(stream.below(places)) - augmentation.crop_padding;
    result.right
      = static_cast<int64_t>(stream.below(places)) - augmentation.crop_padding;
  }
  if (augmentation.flip)
    result.mirrored = stream.below(2) == 1;
  return result;
}

/// Writes one channel: out(y, x) = in(y + down, x + right), padded with
/// `black`, then flipped if requested.
/// @param value returns the input pixel at a row-major index
template <class Real, class Value>
void apply_crop_flip(Real* out, int64_t height, int64_t width, Real black,
                     const crop_flip& crop, const Value& value) {
  // Only the output columns [first, last) have a source pixel inside the image.
  auto first = std::clamp<int64_t>(-crop.right, 0, width);
  auto last = std::clamp<int64_t>(width - crop.right, first, width);
  for (int64_t y = 0; y < height; ++y, out += width) {
    auto from = y + crop.down;
    if (from < 0 || from >= height) {
      std::fill_n(out, width, black);
      continue;
    }
    auto row = from * width + crop.right;
    std::fill(out, out + first, black);
    for (auto x = first; x < last; ++x)
      out[x] = value(row + x);
    std::fill(out + last, out + width, black);
    if (crop.mirrored)
      std::reverse(out, out + width);
  }
}

} // namespace caps
