// Caches a whole dataset on a GPU, and gathers and augments batches there, so
// that a step need not copy its samples from the host. The batches equal those
// of the CPU path bit for bit.

#include "models/data/device_samples.hpp"

#include "models/data/crop_flip.hpp"
#include "models/data/partition.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/tensor.h>
#include <ATen/ops/where.h>
#include <c10/util/accumulate.h>

#include <algorithm>

namespace caps {

device_samples::device_samples(const dataset& samples, at::ScalarType type,
                               c10::Device device) {
  auto on_host = samples.gather(all_samples(samples.size()), type);
  all_ = {on_host.input.to(device), on_host.target.to(device)};
  // Crops are padded with a black pixel's value after standardization.
  if (auto black = samples.black(); !black.empty())
    black_ = at::tensor(black).to(type).to(device).unsqueeze(1);
}

int64_t device_samples::bytes(const dataset& samples, at::ScalarType type) {
  auto numbers
    = samples.size() * c10::multiply_integers(samples.shape().sample);
  return numbers * static_cast<int64_t>(at::elementSize(type));
}

batch device_samples::gather(std::span<const int64_t> indices,
                             const augmentation& augmentation,
                             random_stream* stream) const {
  auto device = all_.input.device();
  auto chosen
    = at::tensor(at::IntArrayRef{indices.data(), indices.size()}).to(device);
  batch result{all_.input.index_select(0, chosen),
               all_.target.index_select(0, chosen)};
  if (!augmentation.enabled())
    return result;
  // Draw on the host, in the order of the CPU path, so that both give equal
  // batches.
  std::vector<int64_t> positions;
  for (size_t i = 0; i < indices.size(); ++i) {
    auto place = draw(augmentation, *stream);
    positions.insert(positions.end(),
                     {place.down, place.right, place.mirrored ? 1 : 0});
  }
  result.input = crop_and_flip(result.input,
                               at::tensor(positions).view({-1, 3}).to(device));
  return result;
}

at::Tensor device_samples::crop_and_flip(const at::Tensor& images,
                                         const at::Tensor& positions) const {
  auto count = images.size(0);
  auto channels = images.size(1);
  auto height = images.size(2);
  auto width = images.size(3);
  auto index_options = positions.options();
  // Source row and column of each output pixel.
  auto row = at::arange(height, index_options) + positions.narrow(1, 0, 1);
  auto column = at::arange(width, index_options).expand({count, width});
  column = at::where(positions.narrow(1, 2, 1) == 1, width - 1 - column, column)
           + positions.narrow(1, 1, 1);
  // Clamp the coordinates so that one gather can read all pixels. Those outside
  // the image are then replaced with the padding value.
  auto is_inside = ((row >= 0) & (row < height)).unsqueeze(2)
                   & ((column >= 0) & (column < width)).unsqueeze(1);
  auto pixel = row.clamp(0, height - 1).unsqueeze(2) * width
               + column.clamp(0, width - 1).unsqueeze(1);
  auto plane = height * width;
  auto moved
    = images.reshape({count, channels, plane})
        .gather(2,
                pixel.view({count, 1, plane}).expand({count, channels, plane}));
  return at::where(is_inside.view({count, 1, plane}), moved, black_)
    .view(images.sizes());
}

const device_samples* device_copies::find(const dataset& samples,
                                          at::ScalarType type,
                                          c10::Device device) {
  std::scoped_lock guard{mutex_};
  auto found = std::ranges::find_if(copies_, [&](const copy& cached) {
    return cached.device == device && cached.type == type;
  });
  if (found != copies_.end())
    return found->samples.get();
  copy made{device, type, nullptr};
  if (device_samples::bytes(samples, type) <= device_samples::bytes_max)
    made.samples
      = std::make_unique<const device_samples>(samples, type, device);
  return copies_.emplace_back(std::move(made)).samples.get();
}

} // namespace caps
