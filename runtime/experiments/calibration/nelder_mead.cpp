#include "runtime/experiments/calibration/nelder_mead.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

using simplex = std::vector<search_point>;

bool has_shrunk(const simplex& all, const std::vector<double>& steps) {
  for (const auto& x : all)
    for (size_t i = 0; i < steps.size(); ++i)
      if (std::abs(x.position[i] - all[0].position[i]) > 0.01 * steps[i])
        return false;
  return true;
}

/// Returns the centroid of all points but the last.
std::vector<double> centroid_of(const simplex& all) {
  std::vector<double> result(all.size() - 1);
  for (size_t k = 0; k < result.size(); ++k)
    for (size_t i = 0; i < result.size(); ++i)
      result[i] += all[k].position[i] / static_cast<double>(result.size());
  return result;
}

} // namespace

search_point
nelder_mead(const std::function<double(const std::vector<double>&)>& f,
            const std::vector<double>& start,
            const std::vector<double>& steps) {
  auto toward = [&](std::vector<double> x, const search_point& to, double t) {
    for (size_t i = 0; i < x.size(); ++i)
      x[i] += t * (to.position[i] - x[i]);
    return search_point{x, f(x)};
  };
  simplex all{{start, f(start)}};
  for (size_t i = 0; i < start.size(); ++i) {
    auto x = start;
    x[i] += steps[i];
    all.push_back({x, f(x)});
  }
  for (size_t iteration = 0;; ++iteration) {
    std::ranges::stable_sort(all, {}, &search_point::value);
    if (iteration == 30 * start.size() || has_shrunk(all, steps))
      return all.front();
    auto center = centroid_of(all);
    auto& worst = all.back();
    auto reflected = toward(center, worst, -1);
    if (reflected.value < all.front().value) {
      auto expanded = toward(center, worst, -2);
      worst = expanded.value < reflected.value ? expanded : reflected;
    } else if (reflected.value < all[all.size() - 2].value) {
      worst = reflected;
    } else if (auto contracted = toward(
                 center, worst, reflected.value < worst.value ? -0.5 : 0.5);
               contracted.value < std::min(reflected.value, worst.value)) {
      worst = contracted;
    } else {
      for (size_t k = 1; k < all.size(); ++k)
        all[k] = toward(all.front().position, all[k], 0.5);
    }
  }
}

} // namespace caps
