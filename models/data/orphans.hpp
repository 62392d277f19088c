#pragma once

#include "models/data/partition.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace caps {

/// The samples that `heir` trains on besides its own while `living` take part:
/// its part of those of all others, dealt one by one to all who live, so that
/// each gets as many (one more at most) and a mixture of them. Who lives alone
/// decides, not how it came to that; all nodes find the same.
///
/// @param all the samples of each node
/// @param living who takes part, by ascending id; ids beyond `all`
///   (parameter servers) neither leave samples nor get any
/// @returns nothing for an heir that does not live
std::vector<int64_t> inherited_samples(const shards& all,
                                       std::span<const int64_t> living,
                                       int64_t heir);

/// Adds the number of `inherited_samples` to the shard size of each node.
/// @param sizes shard sizes, indexed by node id
/// @param living as for `inherited_samples`
std::vector<int64_t> redistributed_sizes(std::vector<int64_t> sizes,
                                         std::span<const int64_t> living);

} // namespace caps
