#include "models/data/orphans.hpp"

#include <algorithm>
#include <iterator>
#include <numeric>

namespace caps {

std::vector<int64_t> inherited_samples(const shards& all,
                                       std::span<const int64_t> living,
                                       int64_t heir) {
  auto nodes = static_cast<int64_t>(all.size());
  living = living.first(static_cast<size_t>(
    std::ranges::lower_bound(living, nodes) - living.begin()));
  auto place = std::ranges::lower_bound(living, heir);
  std::vector<int64_t> result;
  if (place == living.end() || *place != heir)
    return result;
  auto heirs = static_cast<int64_t>(living.size());
  auto turn = place - living.begin();
  int64_t dealt = 0;
  for (int64_t node = 0; node < nodes; ++node) {
    if (std::ranges::binary_search(living, node))
      continue;
    for (auto sample : all[static_cast<size_t>(node)])
      if (dealt++ % heirs == turn)
        result.push_back(sample);
  }
  return result;
}

std::vector<int64_t> redistributed_sizes(std::vector<int64_t> sizes,
                                         std::span<const int64_t> living) {
  std::span heirs{living.begin(),
                  std::ranges::lower_bound(living, std::ssize(sizes))};
  auto orphans = std::reduce(sizes.begin(), sizes.end());
  for (auto id : heirs)
    orphans -= sizes[static_cast<size_t>(id)];
  auto count = std::ssize(heirs);
  for (int64_t rank = 0; auto id : heirs)
    sizes[static_cast<size_t>(id)]
      += orphans / count + (rank++ < orphans % count ? 1 : 0);
  return sizes;
}

} // namespace caps
