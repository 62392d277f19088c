// Divides a training set: into training and validation samples, and into one
// shard per node. This file has the holdout splits and the case of data that
// is already partitioned. built_in_partitions.cpp has the other schemes.

#include "models/data/partition.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

namespace caps {

namespace {

/// Holds out positions [first, last) of the shuffled `order`.
held_out without(std::vector<int64_t> order, int64_t first, int64_t last) {
  held_out result;
  result.validation.assign(order.begin() + first, order.begin() + last);
  order.erase(order.begin() + first, order.begin() + last);
  std::ranges::sort(result.validation);
  std::ranges::sort(order);
  result.train = std::move(order);
  return result;
}

} // namespace

std::vector<int64_t> all_samples(int64_t size) {
  std::vector<int64_t> result(static_cast<size_t>(size));
  std::iota(result.begin(), result.end(), int64_t{0});
  return result;
}

held_out hold_out(int64_t size, int64_t validation, random_stream& stream) {
  if (validation < 0 || validation >= std::max<int64_t>(size, 1))
    throw input_error(fmt::format(
      "cannot hold out {} of {} training samples for validation: at least one "
      "must be left to train on",
      validation, size));
  auto order = all_samples(size);
  if (validation > 0)
    stream.shuffle(std::span{order});
  return without(std::move(order), 0, validation);
}

held_out hold_out_fold(int64_t size, int64_t folds, int64_t fold,
                       random_stream& stream) {
  if (folds < 2 || folds > size || fold < 0 || fold >= folds)
    throw input_error(
      fmt::format("cannot hold out fold {} of {} from {} training samples; "
                  "check data.fold and data.folds",
                  fold, folds, size));
  auto order = all_samples(size);
  stream.shuffle(std::span{order});
  return without(std::move(order), size * fold / folds,
                 size * (fold + 1) / folds);
}

shards partition_by_node(std::span<const int64_t> samples,
                         std::span<const int64_t> node_sizes) {
  shards result;
  int64_t first = 0;
  // The data is already partitioned: node i owns the next `node_sizes[i]`
  // sample indices. `samples` is ascending, and lacks the held-out ones.
  for (auto size : node_sizes) {
    result.emplace_back(std::ranges::lower_bound(samples, first),
                        std::ranges::lower_bound(samples, first + size));
    if (result.back().empty() && size > 0)
      throw input_error(
        fmt::format("node {} has no training samples", result.size() - 1));
    first += size;
  }
  return result;
}

size_t label_count(const dataset& data) {
  auto classes = data.shape().classes;
  if (classes == 0 && !data.labels().empty())
    classes = std::ranges::max(data.labels()) + 1;
  return static_cast<size_t>(classes);
}

std::vector<int64_t> class_histogram(const dataset& data,
                                     std::span<const int64_t> shard) {
  std::vector<int64_t> result(label_count(data));
  auto labels = data.labels();
  if (!labels.empty())
    for (auto i : shard)
      ++result[static_cast<size_t>(labels[static_cast<size_t>(i)])];
  return result;
}

} // namespace caps
