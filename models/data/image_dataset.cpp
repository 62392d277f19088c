// An in-memory dataset of uint8 images. MNIST, CIFAR and the synthetic images
// use it. The file also measures the mean and standard deviation of each
// channel, with which batches are normalized through lookup tables.

#include "models/data/image_dataset.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "models/data/crop_flip.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>

namespace caps {

channel_statistics statistics_of_bytes(const std::array<int64_t, 256>& counts) {
  // Integer sums convert to double exactly up to 2^53.
  int64_t count = 0;
  int64_t sum = 0;
  int64_t squares = 0;
  for (int64_t byte = 0; byte < 256; ++byte) {
    auto n = counts[static_cast<size_t>(byte)];
    count += n;
    sum += n * byte;
    squares += n * byte * byte;
  }
  channel_statistics result;
  if (count == 0)
    return result;
  auto n = static_cast<double>(count);
  auto mean = static_cast<double>(sum) / n;
  auto variance = static_cast<double>(squares) / n - mean * mean;
  result.mean = mean / 255;
  // A constant channel keeps the default deviation of 1, because
  // standardization divides by it.
  if (variance > 1e-9)
    result.deviation = std::sqrt(variance) / 255;
  return result;
}

std::vector<channel_statistics> measure(const image_set& images) {
  // Use four histograms: adjacent pixels are often equal, which would serialize
  // the increments of a single counter.
  using histogram = std::array<std::array<int64_t, 256>, 4>;
  auto channels = static_cast<size_t>(images.channels);
  auto plane = static_cast<size_t>(images.plane());
  std::vector<histogram> counts(channels, histogram{});
  auto in = images.pixels.data();
  for (int64_t i = 0; i < images.size(); ++i)
    for (auto& count : counts) {
      size_t k = 0;
      for (; k + 4 <= plane; k += 4)
        for (size_t lane = 0; lane < 4; ++lane)
          ++count[lane][in[k + lane]];
      for (; k < plane; ++k)
        ++count[0][in[k]];
      in += plane;
    }
  std::vector<channel_statistics> result;
  for (const auto& lanes : counts) {
    std::array<int64_t, 256> sums{};
    for (const auto& lane : lanes)
      std::ranges::transform(sums, lane, sums.begin(), std::plus<>{});
    result.push_back(statistics_of_bytes(sums));
  }
  return result;
}

image_dataset::image_dataset(image_set images,
                             const std::vector<channel_statistics>& statistics)
  : images_(std::move(images)), floats_(byte_values<float>(statistics)),
    doubles_(byte_values<double>(statistics)) {}

data_shape image_dataset::shape() const {
  return {{images_.channels, images_.height, images_.width}, images_.classes};
}

std::vector<double> image_dataset::black() const {
  std::vector<double> result;
  for (const auto& table : doubles_)
    result.push_back(table[0]);
  return result;
}

uint64_t image_dataset::digest() const {
  return hash_ranges(images_.pixels, images_.labels, shape().sample);
}

batch image_dataset::gather(std::span<const int64_t> indices,
                            at::ScalarType dtype,
                            const augmentation& augmentation,
                            random_stream* stream) const {
  if (augmentation.enabled() && stream == nullptr)
    throw error("augmentation needs a random stream");
  auto count = static_cast<int64_t>(indices.size());
  batch result;
  result.input
    = at::empty({count, images_.channels, images_.height, images_.width},
                dtype == at::kDouble ? at::kDouble : at::kFloat);
  result.target = at::empty({count}, at::kLong);
  if (dtype == at::kDouble)
    gather_into(result.input.data_ptr<double>(), indices, doubles_,
                augmentation, stream);
  else
    gather_into(result.input.data_ptr<float>(), indices, floats_, augmentation,
                stream);
  result.input = result.input.to(dtype); // nothing to do for float and double
  auto target = result.target.data_ptr<int64_t>();
  for (auto i : indices)
    *target++ = images_.labels[static_cast<size_t>(i)];
  return result;
}

template <class Real>
void image_dataset::gather_into(Real* out, std::span<const int64_t> indices,
                                const byte_tables<Real>& values,
                                const augmentation& augmentation,
                                random_stream* stream) const {
  auto plane = images_.plane();
  for (auto i : indices) {
    check_sample(i);
    auto in = images_.pixels.data() + i * images_.channels * plane;
    auto crop
      = augmentation.enabled() ? draw(augmentation, *stream) : crop_flip{};
    for (const auto& table : values) {
      if (augmentation.enabled())
        apply_crop_flip(out, images_.height, images_.width, table[0], crop,
                        [&](int64_t pixel) { return table[in[pixel]]; });
      else
        std::transform(in, in + plane, out,
                       [&](uint8_t byte) { return table[byte]; });
      in += plane;
      out += plane;
    }
  }
}

dataset_pair make_image_datasets(image_set train, image_set test,
                                 const preprocessing* saved,
                                 std::vector<std::string> class_names) {
  if (train.channels != test.channels || train.height != test.height
      || train.width != test.width)
    throw data_error(fmt::format(
      "training images are {} x {} x {}, but test images are {} x {} x {}",
      train.channels, train.height, train.width, test.channels, test.height,
      test.width));
  auto transform = std::make_shared<preprocessing>();
  transform->divisor = 255;
  transform->statistics = measure(train);
  transform->reuse_statistics(saved);
  transform->class_names
    = class_names.empty() ? index_names(train.classes) : std::move(class_names);
  const auto& statistics = transform->statistics;
  return {std::make_shared<image_dataset>(std::move(train), statistics),
          std::make_shared<image_dataset>(std::move(test), statistics),
          transform};
}

} // namespace caps
