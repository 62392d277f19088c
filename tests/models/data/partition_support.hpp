#pragma once

#include "models/data/image_dataset.hpp"
#include "models/data/partition.hpp"
#include "tests/models/data/support.hpp"
#include "tests/support/set_options.hpp"

#include <algorithm>
#include <numeric>
#include <set>

namespace caps::test {

/// Returns a dataset of one-pixel images, for tests that use only the labels.
inline image_dataset labeled(int64_t size, int64_t classes) {
  image_set images{1, 1, 1, classes, bytes(static_cast<size_t>(size)), {}};
  for (int64_t i = 0; i < size; ++i)
    images.labels.push_back(i * 7 % classes);
  return {images, measure(images)};
}

inline std::vector<int64_t> all_of(const dataset& data) {
  std::vector<int64_t> result(static_cast<size_t>(data.size()));
  std::iota(result.begin(), result.end(), 0);
  return result;
}

inline shards partition_data(const std::string& name, const dataset& data,
                             int64_t nodes, const option_values& options = {},
                             uint64_t seed = 1) {
  random_stream stream{seed, -1, "partition"};
  auto samples = all_of(data);
  return configured(built_in_partitions(), name, options)
    ->make({data, samples, nodes}, stream);
}

inline std::vector<int64_t> sizes(const shards& node_shards) {
  std::vector<int64_t> result;
  for (const auto& x : node_shards)
    result.push_back(static_cast<int64_t>(x.size()));
  return result;
}

inline std::vector<int64_t> joined(const shards& node_shards) {
  std::vector<int64_t> result;
  for (const auto& x : node_shards)
    result.insert(result.end(), x.begin(), x.end());
  std::sort(result.begin(), result.end());
  return result;
}

/// Whether every sample is in exactly one shard.
inline bool disjoint_and_complete(const shards& xs, const dataset& data) {
  return joined(xs) == all_of(data);
}

inline std::set<int64_t> classes_in(const dataset& data,
                                    const std::vector<int64_t>& shard) {
  std::set<int64_t> result;
  for (auto i : shard)
    result.insert(data.labels()[static_cast<size_t>(i)]);
  return result;
}

} // namespace caps::test
