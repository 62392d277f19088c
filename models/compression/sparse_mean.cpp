// Averages each coordinate over the updates that contain it, as the published
// code of DeMo and SparseLoCo does.

#include "models/compression/sparse_mean.hpp"

#include <ATen/ops/ones_like.h>

#include <vector>

namespace caps {

at::Tensor sparse_mean(std::span<const kept_elements> updates, int64_t numel,
                       const aggregation_rule& rule) {
  auto zeros = [&] { return updates.front().values.new_zeros({numel}); };
  auto sum = zeros();
  if (rule.is_mean()) {
    for (const auto& [positions, values] : updates)
      sum.index_add_(0, positions, values);
  } else {
    // A robust rule returns a kind of mean over all updates. Scale it to a sum,
    // so that both cases share the division below.
    std::vector<at::Tensor> dense;
    for (const auto& [positions, values] : updates)
      dense.push_back(zeros().index_add_(0, positions, values));
    auto count = static_cast<double>(dense.size());
    rule.aggregate(dense, std::vector(dense.size(), 1 / count), /*center=*/sum,
                   /*next=*/sum);
    sum.mul_(count);
  }
  if (updates.size() == 1)
    return sum;
  // Divide each coordinate by the number of updates that contain it.
  auto senders = zeros();
  for (const auto& [positions, values] : updates)
    senders.index_add_(0, positions, at::ones_like(values));
  return sum.div_(senders.clamp_min_(1));
}

} // namespace caps
