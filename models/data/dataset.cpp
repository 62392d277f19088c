// The shared code of all datasets: gathering a batch on a GPU, from a cached
// copy if possible, the default content hash, and the hook for datasets that
// form their own batches.

#include "models/data/dataset.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "models/data/device_samples.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

namespace caps {

dataset::dataset() : copies_(std::make_shared<device_copies>()) {}

batch dataset::gather_on(c10::Device device, std::span<const int64_t> indices,
                         at::ScalarType dtype, const augmentation& augmentation,
                         random_stream* stream) const {
  if (device.is_cpu())
    return gather(indices, dtype, augmentation, stream);
  auto copy
    = may_cache_on_device() ? copies_->find(*this, dtype, device) : nullptr;
  // Leave invalid augmentation to the host path, which reports the error.
  if (copy != nullptr
      && (!augmentation.enabled()
          || (stream != nullptr && copy->has_images()))) {
    for (auto i : indices)
      check_sample(i);
    return copy->gather(indices, augmentation, stream);
  }
  auto on_host = gather(indices, dtype, augmentation, stream);
  return {on_host.input.to(device), on_host.target.to(device)};
}

uint64_t dataset::digest() const {
  constexpr int64_t chunk_size = 256;
  auto bytes_of = [](const at::Tensor& tensor) {
    return std::span{static_cast<const std::byte*>(tensor.data_ptr()),
                     tensor.nbytes()};
  };
  // Hash in chunks, so that the whole dataset is never in memory as floats.
  std::vector<uint64_t> chunks;
  for (int64_t first = 0; first < size(); first += chunk_size) {
    std::vector<int64_t> indices(
      static_cast<size_t>(std::min(chunk_size, size() - first)));
    std::iota(indices.begin(), indices.end(), first);
    auto chunk = gather(indices, at::kFloat);
    chunks.push_back(hash_ranges(bytes_of(chunk.input.contiguous()),
                                 bytes_of(chunk.target.contiguous())));
  }
  return hash_ranges(chunks, shape().sample);
}

void dataset::check_sample(int64_t i) const {
  if (i < 0 || i >= size())
    throw error(fmt::format(
      "sample index {} is out of range for a dataset of size {}", i, size()));
}

dataset_pair dataset_factory::make_split(const data_source&,
                                         const std::string&) const {
  throw input_error("data.node_path: this dataset cannot be read per node; use "
                    "csv, npz, safetensors or text");
}

batch_source own_batches(std::shared_ptr<const dataset> data, int64_t node) {
  // A Python task may have its own sampler, or a stream that can only be read
  // in order. For all other data, the node shuffles its shard itself.
  if (!data->loading().has_sampler && !data->is_stream(node))
    return nullptr;
  return std::bind_front(&dataset::batches, std::move(data), node);
}

} // namespace caps
