// Euclidean distances and means of flat vectors, summed in double precision.
// The consensus distance is the mean distance of the nodes' parameters from
// their average. The evaluator reports it, and scores the average as the mean
// model.

#include "models/rules/distance.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/linalg_vector_norm.h>
#include <ATen/ops/zeros_like.h>

#include <algorithm>
#include <cmath>
#include <vector>

namespace caps {

namespace {

/// Calls `f(begin, end)` for consecutive ranges of `whole`. Working on ranges
/// keeps the double-precision temporaries small; each would otherwise take
/// twice the memory of a model.
template <class F>
void for_each_slice(const at::Tensor& whole, F f) {
  constexpr int64_t length = 1 << 17;
  for (int64_t begin = 0; begin < whole.numel(); begin += length)
    f(begin, std::min(begin + length, whole.numel()));
}

/// Returns the mean of one range of the vectors, in double precision.
at::Tensor mean_of_slices(std::span<const at::Tensor> vectors, int64_t begin,
                          int64_t end) {
  auto sum = at::zeros_like(vectors[0].slice(0, begin, end), at::kDouble);
  for (const auto& term : vectors)
    sum.add_(term.slice(0, begin, end));
  return sum.div_(static_cast<double>(vectors.size()));
}

double slice_distance(const at::Tensor& a, const at::Tensor& b) {
  return at::linalg_vector_norm(a.to(at::kDouble).sub(b)).item().toDouble();
}

} // namespace

double distance(const at::Tensor& a, const at::Tensor& b) {
  double result = 0;
  for_each_slice(a, [&](int64_t begin, int64_t end) {
    result = std::hypot(
      result, slice_distance(a.slice(0, begin, end), b.slice(0, begin, end)));
  });
  return result;
}

at::Tensor mean_of(std::span<const at::Tensor> vectors) {
  if (vectors.empty())
    return {};
  auto result = at::empty_like(vectors[0]);
  for_each_slice(result, [&](int64_t begin, int64_t end) {
    result.slice(0, begin, end).copy_(mean_of_slices(vectors, begin, end));
  });
  return result;
}

double consensus_distance(std::span<const at::Tensor> parameters) {
  if (parameters.empty())
    return 0;
  std::vector<double> distances(parameters.size());
  for_each_slice(parameters[0], [&](int64_t begin, int64_t end) {
    auto mean = mean_of_slices(parameters, begin, end);
    for (size_t i = 0; i < parameters.size(); ++i)
      distances[i] = std::hypot(
        distances[i], slice_distance(parameters[i].slice(0, begin, end), mean));
  });
  double sum = 0;
  for (auto length : distances)
    sum += length;
  return sum / static_cast<double>(parameters.size());
}

} // namespace caps
