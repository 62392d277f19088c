// Orders the nodes of a ring, and derives the routes of a hierarchical
// all-reduce: a reduce-scatter within each site (a group of nearby hosts), an
// all-reduce of each slice across the sites, and an all-gather within each
// site. The smallest site determines the number of slices.

#include "actors/links/ring_layout.hpp"

#include <algorithm>

namespace caps {

namespace {

/// Returns the position of `ring[members[rank]]` in the ring of `members`.
ring_position position_among(const std::vector<node_id>& ring,
                             const std::vector<size_t>& members, size_t rank) {
  auto size = members.size();
  if (size == 1)
    return {};
  return {static_cast<int64_t>(rank), static_cast<int64_t>(size),
          ring[members[(rank + size - 1) % size]],
          ring[members[(rank + 1) % size]]};
}

} // namespace

std::vector<node_id> ring_layout::sorted(std::vector<node_id> nodes) const {
  std::ranges::sort(nodes, {}, [this](node_id id) { return position_of(id); });
  return nodes;
}

std::vector<allreduce_route>
ring_layout::routes(const std::vector<node_id>& ring) const {
  auto site_at
    = [&](size_t i) { return sites.at(static_cast<size_t>(ring[i])); };
  // The indices into `ring`, by site.
  std::vector<std::vector<size_t>> groups;
  for (size_t i = 0; i < ring.size(); ++i) {
    if (i == 0 || site_at(i) != site_at(i - 1))
      groups.emplace_back();
    groups.back().push_back(i);
  }
  auto slices = ring.size();
  for (const auto& site : groups)
    slices = std::min(slices, site.size());
  // Each site is a ring. Then the owners of each slice form a ring across
  // sites.
  std::vector<allreduce_route> result(ring.size(),
                                      {.slices = static_cast<int64_t>(slices)});
  for (const auto& site : groups)
    for (size_t rank = 0; rank < site.size(); ++rank)
      result[site[rank]].in_site = position_among(ring, site, rank);
  for (size_t slice = 0; slice < slices; ++slice) {
    // A reduce-scatter leaves chunk c at rank c - 1.
    std::vector<size_t> owners;
    for (const auto& site : groups)
      owners.push_back(site[(slice + site.size() - 1) % site.size()]);
    for (size_t rank = 0; rank < owners.size(); ++rank)
      result[owners[rank]].across_sites = position_among(ring, owners, rank);
  }
  return result;
}

} // namespace caps
