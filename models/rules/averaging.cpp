// The arithmetic with which a node averages its parameters with those of its
// neighbors.

#include "models/rules/averaging.hpp"

#include "models/kernels/linear_sum.hpp"

#include <c10/util/SmallVector.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <vector>

namespace caps {

namespace {

/// Returns the neighbors' terms with `own` inserted at index `place`.
c10::SmallVector<linear_term, 4>
terms_of(const linear_term& own, size_t place,
         std::span<const at::Tensor> received,
         std::span<const double> neighbor_weights) {
  if (received.size() != neighbor_weights.size())
    throw error(fmt::format("averaging got {} vectors but {} weights",
                            received.size(), neighbor_weights.size()));
  c10::SmallVector<linear_term, 4> result;
  result.reserve(received.size() + 1);
  for (size_t j = 0; j <= received.size(); ++j) {
    if (j == place)
      result.push_back(own);
    if (j < received.size())
      result.push_back({neighbor_weights[j], received[j]});
  }
  return result;
}

/// Removes the rounding error from `self_weight` if all weights are uniform.
double snap_self_weight(double self_weight, std::span<const double> shares) {
  constexpr auto rounding = 1e-12;
  auto is_own = [=](double x) { return std::abs(x - self_weight) < rounding; };
  return !shares.empty() && std::ranges::all_of(shares, is_own) ? shares.front()
                                                                : self_weight;
}

} // namespace

void average(const at::Tensor& weights, double self_weight,
             std::span<const at::Tensor> received,
             std::span<const double> neighbor_weights, const at::Tensor& next) {
  linear_sum(next,
             terms_of({self_weight, weights}, 0, received, neighbor_weights));
}

void average_in_order(const at::Tensor& weights, double self_weight,
                      std::span<const at::Tensor> received,
                      std::span<const double> neighbor_weights, size_t place,
                      const at::Tensor& next) {
  linear_term own{snap_self_weight(self_weight, neighbor_weights), weights};
  linear_sum(next, terms_of(own, place, received, neighbor_weights));
}

void average_uniformly(const at::Tensor& weights,
                       std::span<const at::Tensor> received,
                       const at::Tensor& next) {
  auto share = 1.0 / static_cast<double>(received.size() + 1);
  std::vector<double> shares(received.size(), share);
  average(weights, share, received, shares, next);
}

} // namespace caps
