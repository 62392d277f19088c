// The consensus step of CHOCO-SGD, a decentralized SGD with compressed
// messages:
//
//     next = half + gamma sum_j weights[j] (copies[j] - public_copy)
//
// Gamma is `step_size`, and `half` is the parameters after the optimizer's
// step. A node's public copy is the version of its parameters that its
// neighbors have reconstructed from its messages.

#include "models/rules/choco.hpp"

#include "models/kernels/fused_pass.hpp"

#include <fmt/format.h>

#include <vector>

namespace caps {

void choco_average(const at::Tensor& half, const at::Tensor& public_copy,
                   std::span<const at::Tensor> copies,
                   std::span<const double> weights, double step_size,
                   const at::Tensor& next) {
  if (!(step_size > 0 && step_size <= 1))
    throw input_error(fmt::format("choco: gamma is {}, but must be above 0 and "
                                  "at most 1",
                                  step_size));
  if (copies.size() != weights.size())
    throw error(fmt::format("choco got {} public copies but {} weights",
                            copies.size(), weights.size()));
  flat_view start{half};
  flat_view own{public_copy};
  flat_view result{next};
  std::vector<flat_view> others(copies.begin(), copies.end());
  // Add all neighbors to one block at a time, while it is in the cache.
  for_each_block(result, [&](element_range block) {
    const auto* current = &start;
    for (size_t j = 0; j < others.size(); ++j) {
      fused_pass(block, into(result), from(*current, others[j], own),
                 [c = coefficient{step_size * weights[j]}](auto x, auto other,
                                                           auto copy) {
                   return x + c * (other - copy);
                 });
      current = &result;
    }
    // Without neighbors, the result is the half step.
    if (current != &result)
      fused_pass(block, into(result), from(start), [](auto x) { return x; });
  });
}

} // namespace caps
