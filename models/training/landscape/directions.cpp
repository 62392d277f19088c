// Chooses the plane on which a loss landscape is plotted, and projects
// parameter vectors onto it.

#include "models/training/landscape/directions.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/linear_sum.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/dot.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/linalg_eigh.h>
#include <ATen/ops/matmul.h>
#include <ATen/ops/stack.h>
#include <ATen/ops/zeros.h>
#include <ATen/ops/zeros_like.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <tuple>
#include <vector>

namespace caps {

namespace {

/// Elements converted to double per chunk.
constexpr int64_t numel_at_once = int64_t{1} << 16;

/// Relative magnitude below which a value counts as rounding error.
constexpr double rank_tolerance = 1e-12;

double inner_product(const at::Tensor& x, const at::Tensor& y) {
  double result = 0;
  for (int64_t first = 0; first < x.numel(); first += numel_at_once) {
    auto n = std::min(numel_at_once, x.numel() - first);
    result += at::dot(x.narrow(0, first, n).to(at::kDouble),
                      y.narrow(0, first, n).to(at::kDouble))
                .item<double>();
  }
  return result;
}

/// Draws a Gaussian filter with the same norm as `origin`.
template <class Real>
void draw_filter(const Real* origin, Real* to, int64_t n,
                 random_stream& stream) {
  double drawn = 0, wanted = 0;
  for (int64_t i = 0; i < n; ++i) {
    to[i] = static_cast<Real>(stream.normal());
    drawn += double{to[i]} * double{to[i]};
    wanted += double{origin[i]} * double{origin[i]};
  }
  auto scale = drawn > 0 ? std::sqrt(wanted / drawn) : 0;
  for (int64_t i = 0; i < n; ++i)
    to[i] = static_cast<Real>(double{to[i]} * scale);
}

template <class Real>
void draw(const parameter_layout& layout, const at::Tensor& origin,
          const at::Tensor& to, random_stream& stream) {
  for (const auto& entry : layout.entries()) {
    if (!is_weight(entry.role) || entry.numel == 0)
      continue;
    auto view = entry.matrices();
    auto filters = view.count * view.rows;
    auto size = entry.numel / filters;
    for (int64_t i = 0; i < filters; ++i) {
      auto offset = entry.offset + i * size;
      draw_filter(origin.data_ptr<Real>() + offset,
                  to.data_ptr<Real>() + offset, size, stream);
    }
  }
}

/// Calls `f(first, rows)` for each chunk of elements. `rows` has one row of
/// doubles per point.
template <class F>
void for_each_column_block(std::span<const at::Tensor> points, F f) {
  auto numel = points.front().numel();
  for (int64_t first = 0; first < numel; first += numel_at_once) {
    std::vector<at::Tensor> rows;
    for (const auto& point : points)
      rows.push_back(
        point.narrow(0, first, std::min(numel_at_once, numel - first)));
    f(first, at::stack(rows).to(at::kDouble));
  }
}

at::Tensor gram_matrix(std::span<const at::Tensor> points) {
  auto n = static_cast<int64_t>(points.size());
  auto result = at::zeros({n, n}, at::kDouble);
  for_each_column_block(points, [&](int64_t, const at::Tensor& rows) {
    result += at::matmul(rows, rows.t());
  });
  return result;
}

} // namespace

at::Tensor point_of(const parameter_plane& plane, double a, double b) {
  auto result = at::empty_like(plane.origin);
  linear_sum({0, result.numel()}, result,
             std::array{linear_term{1, plane.origin},
                        linear_term{a, plane.first},
                        linear_term{b, plane.second}});
  return result;
}

plane_point project(const parameter_plane& plane, const at::Tensor& weights) {
  auto displacement = at::empty_like(weights);
  difference(weights, plane.origin, displacement);
  // Solve the 2 x 2 normal equations by Cramer's rule. If they are singular,
  // project onto one nonzero direction.
  auto xx = inner_product(plane.first, plane.first);
  auto xy = inner_product(plane.first, plane.second);
  auto yy = inner_product(plane.second, plane.second);
  auto x = inner_product(plane.first, displacement);
  auto y = inner_product(plane.second, displacement);
  auto determinant = xx * yy - xy * xy;
  plane_point result;
  if (determinant > rank_tolerance * xx * yy) {
    result.a = (x * yy - y * xy) / determinant;
    result.b = (y * xx - x * xy) / determinant;
  } else if (xx > 0) {
    result.a = x / xx;
  } else if (yy > 0) {
    result.b = y / yy;
  }
  auto on_plane = point_of(plane, result.a, result.b);
  difference(weights, on_plane, displacement);
  result.distance = std::sqrt(inner_product(displacement, displacement));
  return result;
}

at::Tensor random_direction(const parameter_layout& layout,
                            const at::Tensor& origin, random_stream& stream) {
  auto result = at::zeros_like(origin);
  if (origin.scalar_type() == at::kDouble)
    draw<double>(layout, origin, result, stream);
  else
    draw<float>(layout, origin, result, stream);
  return result;
}

principal_directions
principal_directions_of(std::span<const at::Tensor> points) {
  auto refuse = [] {
    return input_error("cannot compute two principal directions: the parameter "
                       "vectors are collinear");
  };
  if (points.size() < 3)
    throw refuse();
  // Double centering gives the Gram matrix of the points minus their mean,
  // without a centered copy of the points.
  auto products = gram_matrix(points);
  auto means = products.mean(0);
  auto centered
    = products - means.unsqueeze(0) - means.unsqueeze(1) + means.mean();
  auto parts = at::linalg_eigh(centered, "L");
  const auto& values = std::get<0>(parts);
  const auto& vectors = std::get<1>(parts);
  auto total = centered.trace().item<double>();
  auto last = values.numel() - 1; // ascending
  principal_directions result;
  auto direction = [&](int64_t which, double& explained) {
    auto value = values[which].item<double>();
    // The negated comparisons also reject NaN.
    if (!(value > rank_tolerance * total) || !(total > 0))
      throw refuse();
    explained = value / total;
    auto coefficients = vectors.select(1, which);
    // Give the first point a positive coordinate.
    if (coefficients[0].item<double>() < 0)
      coefficients = coefficients.neg();
    // The component is the combination of the centered points by the
    // eigenvector. Dividing by the root of the eigenvalue gives it length 1.
    coefficients = (coefficients - coefficients.mean()) / std::sqrt(value);
    auto component = at::empty_like(points.front());
    for_each_column_block(points, [&](int64_t first, const at::Tensor& rows) {
      component.narrow(0, first, rows.size(1))
        .copy_(at::matmul(coefficients, rows));
    });
    return component;
  };
  result.first = direction(last, result.explained[0]);
  result.second = direction(last - 1, result.explained[1]);
  return result;
}

} // namespace caps
