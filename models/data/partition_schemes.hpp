// The factories of the built-in data partitions, which divide the training
// samples among the nodes, and the helpers that they share.

#pragma once

#include "models/data/partition.hpp"

#include <memory>
#include <string_view>

namespace caps {

std::unique_ptr<partition_factory> make_iid_partition();
std::unique_ptr<partition_factory> make_contiguous_partition();
std::unique_ptr<partition_factory> make_shared_partition();
std::unique_ptr<partition_factory> make_shards_partition();
std::unique_ptr<partition_factory> make_labels_partition();
std::unique_ptr<partition_factory> make_labels_unscaled_partition();
std::unique_ptr<partition_factory> make_class_windows_partition();
std::unique_ptr<partition_factory> make_dirichlet_partition();
std::unique_ptr<partition_factory> make_quantity_skew_partition();

/// Splits `samples` into consecutive shards whose sizes differ by at most one,
/// larger ones first.
/// @pre parts > 0
shards split_evenly(std::span<const int64_t> samples, int64_t parts);

/// Splits `samples` into consecutive shards proportional to `weights`, rounding
/// the boundaries.
/// @pre the weights are non-negative with a positive sum
shards split_by_weights(std::span<const int64_t> samples,
                        const std::vector<double>& weights);

/// The samples of each class, in the order of the request.
std::vector<std::vector<int64_t>>
samples_by_class(const partition_request& request);

/// Throws `input_error` unless there is at least one node and `parts` samples.
void require_samples(const partition_request& request, int64_t parts,
                     std::string_view scheme);

/// Throws `input_error` unless the data has classes.
void require_classes(const partition_request& request, std::string_view scheme);

/// Throws `input_error` if a shard is empty.
void require_nonempty_shards(const shards& parts, std::string_view scheme);

} // namespace caps
