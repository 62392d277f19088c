#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/training/landscape/directions.hpp"
#include "tests/models/nets/support.hpp"
#include "tests/support/set_options.hpp"

#include <ATen/ops/equal.h>
#include <ATen/ops/tensor.h>
#include <ATen/ops/zeros.h>

#include <cmath>

namespace directions_test {

using namespace caps;
using namespace caps::test;

namespace {

double norm_of(const at::Tensor& x) {
  return std::sqrt(x.to(at::kDouble).square().sum().item<double>());
}

double product(const at::Tensor& x, const at::Tensor& y) {
  return (x.to(at::kDouble) * y.to(at::kDouble)).sum().item<double>();
}

/// Returns (x, y, z) zero-padded to 1000 elements.
at::Tensor place(double x, double y, double z) {
  auto result = at::zeros({1000}, at::kDouble);
  result[0] = x;
  result[1] = y;
  result[2] = z;
  return result;
}

} // namespace

TEST_CASE("random directions are filter-normalized", "[directions]") {
  instance net{make_net("lenet5", {{1, 28, 28}, 10})};
  const auto& layout = net.model->layout();
  random_stream stream{7};
  auto direction = random_direction(layout, net.weights, stream);
  auto other = random_direction(layout, net.weights, stream);
  CHECK_FALSE(at::equal(direction, other));
  auto parts = parameter_views(layout, direction);
  auto trained = parameter_views(layout, net.weights);
  for (size_t i = 0; i < parts.size(); ++i) {
    const auto& entry = layout.entries()[i];
    INFO(entry.name);
    if (!is_weight(entry.role)) {
      CHECK(norm_of(parts[i]) == 0);
      continue;
    }
    for (int64_t k = 0; k < entry.shape[0]; ++k) {
      CHECK(norm_of(parts[i][k])
            == Approx(norm_of(trained[i][k])).epsilon(1e-6));
      CHECK(std::abs(product(parts[i][k], trained[i][k]))
            < 0.9 * norm_of(trained[i][k]) * norm_of(trained[i][k]));
    }
  }
  // The same seed gives the same direction.
  random_stream again{7};
  CHECK(at::equal(random_direction(layout, net.weights, again), direction));
}

TEST_CASE("random directions are zero in normalization layers",
          "[directions]") {
  instance net{configured(built_in_nets(), "mlp", {{"batch_norm", true}})
                 ->make({{1, 8, 8}, 10})};
  random_stream stream{1};
  auto direction = random_direction(net.model->layout(), net.weights, stream);
  auto parts = parameter_views(net.model->layout(), direction);
  int normalizing = 0;
  for (size_t i = 0; i < parts.size(); ++i) {
    auto kind = net.model->layout().entries()[i].role;
    auto is_norm = kind == parameter_role::norm_weight
                   || kind == parameter_role::norm_bias;
    normalizing += is_norm ? 1 : 0;
    CHECK((norm_of(parts[i]) == 0) == !is_weight(kind));
  }
  CHECK(normalizing > 0);
}

TEST_CASE("principal directions maximize variance", "[directions]") {
  auto type = GENERATE(at::kDouble, at::kFloat);
  // An ellipse in the plane of the first two coordinates, and a bit of a third.
  std::vector<at::Tensor> points;
  for (int i = 0; i < 12; ++i) {
    auto angle = i * M_PI / 6;
    points.push_back(place(5 + 4 * std::cos(angle), 2 * std::sin(angle) - 3,
                           i % 2 == 0 ? 0.1 : -0.1)
                       .to(type));
  }
  auto found = principal_directions_of(points);
  auto epsilon = type == at::kDouble ? 1e-9 : 1e-5;
  CHECK(found.first[0].item<double>() == Approx(1).epsilon(epsilon));
  CHECK(std::abs(found.second[1].item<double>()) == Approx(1).epsilon(epsilon));
  CHECK(norm_of(found.first) == Approx(1).epsilon(epsilon));
  CHECK(std::abs(product(found.first, found.second)) < epsilon);
  // Variances of the three: 16 / 2, 4 / 2 and 0.01.
  CHECK(found.explained[0] == Approx(8 / 10.01).epsilon(1e-6));
  CHECK(found.explained[1] == Approx(2 / 10.01).epsilon(1e-6));
}

TEST_CASE("principal directions reject collinear points", "[directions]") {
  std::vector<at::Tensor> points{place(0, 0, 0), place(1, 1, 0)};
  CHECK_THROWS_AS(principal_directions_of(points), input_error);
  points.push_back(place(3, 3, 0));
  points.push_back(place(-2, -2, 0));
  CHECK_THROWS_AS(principal_directions_of(points), input_error);
  points.push_back(place(0, 1, 0));
  CHECK_NOTHROW(principal_directions_of(points));
  CHECK_THROWS_AS(
    principal_directions_of(std::vector<at::Tensor>(5, place(1, 2, 3))),
    input_error);
}

TEST_CASE("projection finds the nearest point on a plane", "[directions]") {
  // The directions are neither normalized nor orthogonal.
  parameter_plane plane{place(1, 2, 3), place(2, 0, 0), place(1, 3, 0)};
  auto x = project(plane, place(1 + 2 * 0.5 - 2, 2 - 2 * 3, 3 + 4));
  CHECK(x.a == Approx(0.5));
  CHECK(x.b == Approx(-2));
  CHECK(x.distance == Approx(4));
  auto on = point_of(plane, x.a, x.b);
  auto there = project(plane, on);
  CHECK(there.a == Approx(0.5));
  CHECK(there.b == Approx(-2));
  CHECK(there.distance == Approx(0).margin(1e-9));
  CHECK(at::equal(point_of(plane, 0, 0), plane.origin));
}

TEST_CASE("degenerate directions get coordinate zero", "[directions]") {
  auto zero = place(0, 0, 0);
  auto one = project({zero, zero, place(0, 2, 0)}, place(0, 4, 3));
  CHECK(one.a == 0);
  CHECK(one.b == Approx(2));
  CHECK(one.distance == Approx(3));
  auto same = project({zero, place(0, 2, 0), place(0, 4, 0)}, place(0, 4, 3));
  CHECK(same.a == Approx(2));
  CHECK(same.b == 0);
  auto none = project({zero, zero, zero}, place(0, 4, 3));
  CHECK(none.distance == Approx(5));
}

} // namespace directions_test
