// Samples elements of a flat vector for the protocol SPARTA, which averages
// only a random subset of the parameters at a time.

#include "models/compression/sparse_indexing.hpp"

#include "models/compression/selection.hpp"

#include <ATen/ops/tensor.h>

#include <vector>

namespace caps {

at::Tensor random_index_tensor(uint64_t seed, int64_t count, int64_t numel,
                               at::Device device) {
  auto drawn = random_elements(seed, count, numel);
  std::vector<int64_t> positions{drawn.begin(), drawn.end()};
  return at::tensor(positions, at::kLong).to(device);
}

} // namespace caps
