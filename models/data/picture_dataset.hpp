#pragma once

#include "models/data/dataset.hpp"
#include "models/data/preprocessing.hpp"

#include <array>
#include <cstdint>
#include <vector>

namespace caps {

/// Labelled pictures as files hold them: one byte a pixel.
struct picture_set {
  int64_t channels = 0;
  int64_t height = 0;
  int64_t width = 0;
  int64_t classes = 0;
  /// [size, channels, height, width] in one block.
  std::vector<uint8_t> pixels;
  /// A class below `classes` for each picture.
  std::vector<int64_t> labels;

  int64_t size() const noexcept { return static_cast<int64_t>(labels.size()); }

  /// Pixels of one channel.
  int64_t plane() const noexcept { return height * width; }
};

/// What each byte of a channel becomes, one table a channel: a lookup costs
/// less than the arithmetic and rounds only once.
template <class Real>
using byte_tables = std::vector<std::array<Real, 256>>;

template <class Real>
byte_tables<Real> byte_values(const std::vector<channel_statistics>& xs) {
  byte_tables<Real> result(xs.size());
  for (size_t c = 0; c < xs.size(); ++c)
    for (size_t byte = 0; byte < 256; ++byte)
      result[c][byte] = static_cast<Real>(
        (static_cast<double>(byte) / 255 - xs[c].mean) / xs[c].deviation);
  return result;
}

/// Of a channel in which each byte is there so often.
channel_statistics statistics_of_bytes(const std::array<int64_t, 256>& counts);

/// Measures every channel in one pass over the bytes.
std::vector<channel_statistics> measure(const picture_set& pictures);

/// A dataset of pictures in memory, kept as bytes and normalized when a batch
/// is gathered: value = (byte / 255 - mean) / deviation of the channel. A crop
/// fills what it moves in from outside with black (byte 0), and comes before
/// the flip.
class picture_dataset : public dataset {
public:
  /// @pre `statistics` has one entry a channel, `pictures` is consistent.
  picture_dataset(picture_set pictures,
                  const std::vector<channel_statistics>& statistics);

  using dataset::gather;

  int64_t size() const override { return pictures_.size(); }

  data_shape shape() const override;

  std::span<const int64_t> labels() const override { return pictures_.labels; }

  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation& change,
               random_stream* stream) const override;

  std::vector<double> black() const override;

  uint64_t digest() const override;

  /// The pictures as they were loaded.
  const picture_set& pictures() const noexcept { return pictures_; }

private:
  template <class Real>
  void gather_into(Real* out, std::span<const int64_t> indices,
                   const byte_tables<Real>& values, const augmentation& change,
                   random_stream* stream) const;

  picture_set pictures_;
  byte_tables<float> floats_;
  byte_tables<double> doubles_;
};

/// Makes both splits, standardized with the statistics of `saved` if they fit,
/// and otherwise with those of the training images.
/// @param class_names empty if the classes only have indices
/// @throws data_error if the splits differ in shape
dataset_pair make_picture_datasets(picture_set train, picture_set test,
                                   const preprocessing* saved = nullptr,
                                   std::vector<std::string> class_names = {});

} // namespace caps
