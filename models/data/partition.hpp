// Divides a training set: into training and validation samples, and into one
// shard per node.

#pragma once

#include "models/data/dataset.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace caps {

/// The samples of each node, as indices into one dataset. No shard is empty.
using shards = std::vector<std::vector<int64_t>>;

/// Input of a data partitioning scheme.
struct partition_request {
  /// The dataset that the indices refer to.
  const dataset& data;
  /// Training samples to partition, excluding the validation split.
  std::span<const int64_t> samples;
  /// Number of shards to make.
  int64_t nodes = 1;
};

/// Partitions samples across nodes. The same request and stream give the same
/// shards on every machine. Throws `input_error` if a shard would be empty, or
/// if the scheme needs class labels and the data has none.
class partition_factory
  : public factory<shards, const partition_request&, random_stream&> {
public:
  /// Whether every shard is a uniformly random sample of the data, of any size.
  /// Otherwise a run warns if its protocol favors some nodes.
  virtual bool is_iid() const { return false; }
};

/// The built-in partitions.
registry<partition_factory> built_in_partitions();

/// Returns the indices 0 to `size` - 1.
std::vector<int64_t> all_samples(int64_t size);

/// A training/validation split; both index lists are ascending.
struct held_out {
  std::vector<int64_t> train;
  std::vector<int64_t> validation;
};

/// Holds out `validation` random samples of `size`.
/// @throws input_error unless at least one training sample remains
held_out hold_out(int64_t size, int64_t validation, random_stream& stream);

/// Holds out fold `fold` of a random k-fold split with near-equal fold sizes.
/// @throws input_error unless 2 <= folds <= size and 0 <= fold < folds
held_out hold_out_fold(int64_t size, int64_t folds, int64_t fold,
                       random_stream& stream);

/// For data that is already stored per node, so that no scheme applies: splits
/// ascending `samples` at the boundaries of `dataset_pair::node_sizes`.
/// @throws input_error if a shard would be empty
shards partition_by_node(std::span<const int64_t> samples,
                         std::span<const int64_t> node_sizes);

/// Returns the number of classes in `data.labels()`, which need not be the
/// targets of a classifier.
size_t label_count(const dataset& data);

/// Returns a shard's sample count per class; empty for regression.
std::vector<int64_t> class_histogram(const dataset& data,
                                     std::span<const int64_t> shard);

} // namespace caps
