// Finds a local minimum without derivatives (Nelder and Mead 1965). Calibration
// uses it to fit the simulated network to the timing of a real run.

#include "runtime/experiments/calibration/nelder_mead.hpp"

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

using simplex = std::vector<search_point>;

bool has_shrunk(const simplex& vertices, const std::vector<double>& steps) {
  for (const auto& vertex : vertices)
    for (size_t i = 0; i < steps.size(); ++i)
      if (std::abs(vertex.position[i] - vertices[0].position[i])
          > 0.01 * steps[i])
        return false;
  return true;
}

/// Returns the centroid of all points but the last.
std::vector<double> centroid_of(const simplex& vertices) {
  std::vector<double> result(vertices.size() - 1);
  for (size_t k = 0; k < result.size(); ++k)
    for (size_t i = 0; i < result.size(); ++i)
      result[i] += vertices[k].position[i] / static_cast<double>(result.size());
  return result;
}

} // namespace

search_point
nelder_mead(const std::function<double(const std::vector<double>&)>& f,
            const std::vector<double>& start,
            const std::vector<double>& steps) {
  // Evaluates x + t (to - x). A negative t moves away from `to`.
  auto toward = [&](std::vector<double> x, const search_point& to, double t) {
    for (size_t i = 0; i < x.size(); ++i)
      x[i] += t * (to.position[i] - x[i]);
    return search_point{x, f(x)};
  };
  // The first simplex is the start and one step along each axis.
  simplex vertices{{start, f(start)}};
  for (size_t i = 0; i < start.size(); ++i) {
    auto x = start;
    x[i] += steps[i];
    vertices.push_back({x, f(x)});
  }
  for (size_t iteration = 0;; ++iteration) {
    std::ranges::stable_sort(vertices, {}, &search_point::value);
    if (iteration == 30 * start.size() || has_shrunk(vertices, steps))
      return vertices.front();
    // Reflect the worst vertex through the center of the others.
    auto center = centroid_of(vertices);
    auto& worst = vertices.back();
    auto reflected = toward(center, worst, -1);
    if (reflected.value < vertices.front().value) {
      // That direction gave a new best point, so try going twice as far.
      auto expanded = toward(center, worst, -2);
      worst = expanded.value < reflected.value ? expanded : reflected;
    } else if (reflected.value < vertices[vertices.size() - 2].value) {
      worst = reflected;
    } else if (auto contracted = toward(
                 center, worst, reflected.value < worst.value ? -0.5 : 0.5);
               contracted.value < std::min(reflected.value, worst.value)) {
      worst = contracted;
    } else {
      // Neither reflecting nor contracting helped: shrink toward the best.
      for (size_t k = 1; k < vertices.size(); ++k)
        vertices[k] = toward(vertices.front().position, vertices[k], 0.5);
    }
  }
}

} // namespace caps
