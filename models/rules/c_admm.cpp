// The update rule of linearized consensus ADMM (Ling et al. 2015). The header
// gives the equations, in which alpha is the node's `multiplier`.

#include "models/rules/c_admm.hpp"

#include "models/kernels/linear_sum.hpp"
#include "models/rules/degree_dispatch.hpp"

#include <fmt/format.h>

#include <cmath>
#include <vector>

namespace caps {

void check(const c_admm_options& options) {
  auto require_positive = [](const char* name, double value) {
    if (!(value > 0) || !std::isfinite(value))
      throw input_error(
        fmt::format("c_admm: {} is {}, but must be positive", name, value));
  };
  require_positive("rho", options.rho);
  require_positive("mu", options.mu);
}

void c_admm(const c_admm_options& options, const at::Tensor& weights,
            const at::Tensor& gradient, std::span<const at::Tensor> received,
            const at::Tensor& multiplier, const at::Tensor& next) {
  check(options);
  flat_view own{weights};
  flat_view alpha{multiplier};
  flat_view target{next};
  auto edges = static_cast<double>(received.size());
  auto rho = options.rho;
  auto denominator = options.mu + 2 * rho * edges;
  // Subtract first, so that neighbors add exactly opposite amounts and the
  // multipliers keep summing to zero.
  auto add = [c = coefficient{rho}](auto sum, auto w, auto other) {
    return sum + c * (w - other);
  };
  auto own_factor = (options.mu + rho * edges) / denominator;
  auto gradient_factor = -1 / denominator;
  auto neighbor_factor = rho / denominator;
  // With few neighbors, one fused kernel updates the multiplier and the
  // parameters.
  auto in_one_pass = [&](auto count) {
    fused_pass(joined(into(alpha), into(target)),
               joined(from(own, gradient, alpha),
                      for_each_neighbor<count()>(
                        [&](size_t j) { return flat_view{received[j]}; })),
               [add, a = coefficient{own_factor},
                b = coefficient{gradient_factor},
                d = coefficient{neighbor_factor}](auto w, auto g, auto sum,
                                                  auto... others) {
                 ((sum = add(sum, w, others)), ...);
                 auto result = a * w + b * g + b * sum;
                 ((result = result + d * others), ...);
                 return std::tuple{sum, result};
               });
  };
  if (dispatch_degree(received.size(), in_one_pass))
    return;
  // Otherwise, do both for one block at a time, while it is in the cache.
  std::vector<flat_view> others(received.begin(), received.end());
  std::vector<linear_term> terms{
    {own_factor, own}, {gradient_factor, gradient}, {gradient_factor, alpha}};
  for (const auto& r : others)
    terms.push_back({neighbor_factor, r});
  for_each_block(target, [&](element_range block) {
    for (const auto& r : others)
      fused_pass(block, into(alpha), from(alpha, own, r), add);
    linear_sum(block, target, terms);
  });
}

} // namespace caps
