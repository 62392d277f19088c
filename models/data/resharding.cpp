// Redistributes the training samples of absent nodes among the live ones, in a
// run that nodes can leave and join (`membership.data = "redistribute"`).

#include "models/data/resharding.hpp"

#include <algorithm>
#include <iterator>
#include <numeric>

namespace caps {

std::vector<int64_t> reassigned_samples(const shards& all,
                                        std::span<const int64_t> live_nodes,
                                        int64_t recipient) {
  auto nodes = static_cast<int64_t>(all.size());
  // Leave out the parameter servers, whose ids follow those of the training
  // nodes.
  live_nodes = live_nodes.first(static_cast<size_t>(
    std::ranges::lower_bound(live_nodes, nodes) - live_nodes.begin()));
  auto place = std::ranges::lower_bound(live_nodes, recipient);
  std::vector<int64_t> result;
  if (place == live_nodes.end() || *place != recipient)
    return result;
  // Every node deals out the same samples in the same order and keeps its own
  // turns. The nodes thus get disjoint samples without communicating.
  auto recipient_count = static_cast<int64_t>(live_nodes.size());
  auto turn = place - live_nodes.begin();
  int64_t assigned = 0;
  for (int64_t node = 0; node < nodes; ++node) {
    if (std::ranges::binary_search(live_nodes, node))
      continue;
    for (auto sample : all[static_cast<size_t>(node)])
      if (assigned++ % recipient_count == turn)
        result.push_back(sample);
  }
  return result;
}

std::vector<int64_t> redistributed_sizes(std::vector<int64_t> sizes,
                                         std::span<const int64_t> live_nodes) {
  std::span recipients{live_nodes.begin(),
                       std::ranges::lower_bound(live_nodes, std::ssize(sizes))};
  auto unassigned = std::reduce(sizes.begin(), sizes.end());
  for (auto id : recipients)
    unassigned -= sizes[static_cast<size_t>(id)];
  auto count = std::ssize(recipients);
  for (int64_t rank = 0; auto id : recipients)
    sizes[static_cast<size_t>(id)]
      += unassigned / count + (rank++ < unassigned % count ? 1 : 0);
  return sizes;
}

} // namespace caps
