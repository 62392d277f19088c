#pragma once

#include "models/data/partition.hpp"

#include <cstdint>
#include <span>
#include <vector>

// Redistributes the training samples of absent nodes in an elastic run.

namespace caps {

/// Returns the extra samples that `recipient` takes over from absent nodes, or
/// none if it is absent itself. Samples are assigned round-robin, so all live
/// nodes get a similar mix, and counts differ by at most one. The result
/// depends only on the current membership, so all nodes agree.
///
/// `all` holds each node's shard. The live node ids must be ascending; ids
/// beyond `all` (parameter servers) are ignored.
std::vector<int64_t> reassigned_samples(const shards& all,
                                        std::span<const int64_t> live_nodes,
                                        int64_t recipient);

/// Adds the number of `reassigned_samples` to the shard size of each live node.
/// @param sizes shard sizes, indexed by node id
/// @param live_nodes as for `reassigned_samples`
std::vector<int64_t> redistributed_sizes(std::vector<int64_t> sizes,
                                         std::span<const int64_t> live_nodes);

} // namespace caps
