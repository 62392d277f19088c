#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/mixing/fastest_mixing.hpp"

#include <cmath>
#include <numbers>

namespace mixing_test {

namespace {

caps::adjacency ring(int64_t n) {
  caps::adjacency result;
  for (int64_t i = 0; i < n; ++i)
    result.push_back({(i + n - 1) % n, (i + 1) % n});
  return result;
}

caps::adjacency chain(int64_t n) {
  auto result = ring(n);
  result.front() = {1};
  result.back() = {n - 2};
  return result;
}

caps::adjacency complete(int64_t n) {
  caps::adjacency result(static_cast<size_t>(n));
  for (int64_t i = 0; i < n; ++i)
    for (int64_t j = 0; j < n; ++j)
      if (i != j)
        result[static_cast<size_t>(i)].push_back(j);
  return result;
}

/// Node i receives from i - 1, i - 2, i - 4, ...
caps::adjacency one_way_exponential(int64_t n) {
  caps::adjacency result(static_cast<size_t>(n));
  for (int64_t i = 0; i < n; ++i)
    for (int64_t hop = 1; hop < n; hop *= 2)
      result[static_cast<size_t>(i)].push_back((i + n - hop) % n);
  return result;
}

double cosine(double k, double n) {
  return std::cos(std::numbers::pi * k / n);
}

} // namespace

TEST_CASE("spectral gaps match the closed formulas", "[mixing]") {
  for (int64_t n : {3, 4, 8, 101, 1000, 10'000}) {
    auto x = static_cast<double>(n);
    // The eigenvalues of a ring are (1 + 2 cos(2 pi k / n)) / 3.
    auto expected = (2 - 2 * cosine(2, x)) / 3;
    if (n == 4)
      expected = 2.0 / 3; // -1/3 and 1/3 have equal magnitude
    CHECK(caps::spectral_gap(caps::uniform_mixing(ring(n)))
          == Approx(expected).epsilon(1e-6));
  }
  for (int64_t n : {3, 10, 500})
    CHECK(
      caps::spectral_gap(caps::metropolis_hastings_mixing(chain(n)))
      == Approx((2 - 2 * cosine(1, static_cast<double>(n))) / 3).epsilon(1e-6));
  for (int64_t n : {2, 3, 50})
    CHECK(caps::spectral_gap(caps::uniform_mixing(complete(n)))
          == Approx(1).epsilon(1e-7));
  // Ying et al. 2021, theorem 1: 2 / (1 + log2 n).
  CHECK(caps::spectral_gap(caps::uniform_mixing(one_way_exponential(8)))
        == Approx(0.5));
  CHECK(caps::spectral_gap(caps::uniform_mixing(one_way_exponential(64)))
        == Approx(2.0 / 7));
  CHECK(caps::spectral_gap(caps::uniform_mixing({{}})) == 1);
  // The work limit is enforced. One iteration visits 64 nodes and 128 edge
  // endpoints.
  auto slow = caps::uniform_mixing(ring(64));
  CHECK(caps::contraction_factor(slow, 192 * 64)
        == caps::contraction_factor(slow));
  CHECK_THROWS_AS(caps::contraction_factor(slow, 192 * 8), caps::input_error);
}

TEST_CASE("uniform weights on a chain contract by the eigenvalue", "[mixing]") {
  // Not doubly stochastic, eigenvalues 1, 1/2, -1/6.
  auto mixing = caps::uniform_mixing(chain(3));
  CHECK(caps::contraction_factor(mixing) == Approx(0.5));
  CHECK_THROWS_WITH(caps::check_doubly_stochastic(mixing),
                    contains("column 1 sums to 1.33"));
}

TEST_CASE("Metropolis-Hastings weights are doubly stochastic", "[mixing]") {
  // A star with a tail: very uneven degrees.
  caps::adjacency graph{{1, 2, 3, 4}, {0}, {0}, {0}, {0, 5}, {4}};
  auto mixing = caps::metropolis_hastings_mixing(graph);
  CHECK_NOTHROW(caps::check_doubly_stochastic(mixing));
  CHECK(mixing.self[0] == Approx(0.2));
  CHECK(mixing.self[1] == Approx(0.8));
  CHECK(mixing.neighbors[4][1] == Approx(1.0 / 3));
  CHECK_THROWS_WITH(caps::metropolis_hastings_mixing(one_way_exponential(8)),
                    contains("undirected"));
}

TEST_CASE("setting a neighbor weight adjusts the self weight", "[mixing]") {
  auto mixing = caps::metropolis_hastings_mixing(chain(3));
  caps::set_weight(mixing, 1, 0, 0.5);
  caps::set_weight(mixing, 1, 2, 0.25);
  CHECK(mixing.self[1] == 0.25);
  CHECK(mixing.neighbors[1] == std::vector<double>{0.5, 0.25});
  CHECK_NOTHROW(caps::check_weights(mixing));
  CHECK_THROWS_WITH(caps::check_doubly_stochastic(mixing), contains("column"));
  caps::set_weight(mixing, 0, 1, 0.5);
  caps::set_weight(mixing, 2, 1, 0.25);
  CHECK_NOTHROW(caps::check_doubly_stochastic(mixing));
  caps::set_weight(mixing, 1, 0, 0.8);
  CHECK_THROWS_WITH(caps::check_weights(mixing),
                    contains("node 1") && contains("1.05"));
  CHECK_THROWS_WITH(caps::set_weight(mixing, 0, 2, 0.5),
                    contains("node 2 does not send to node 0"));
}

TEST_CASE("graphs are checked", "[mixing]") {
  auto refuse = [](const caps::adjacency& graph, const char* reason) {
    CHECK_THROWS_WITH(caps::check_connected(graph), contains(reason));
  };
  refuse({{1}, {0}, {3}, {2}}, "2 of 4 nodes");
  refuse({{1}, {}}, "node 1 is unreachable from");
  refuse({{}, {0}}, "node 1 cannot reach");
  refuse({{0}}, "its own neighbor");
  refuse({{1, 1}, {0}}, "twice");
  refuse({{2}, {0}}, "only 2 nodes");
  CHECK_NOTHROW(caps::check_connected(one_way_exponential(16)));
}

TEST_CASE("the smallest eigenvalue matches closed formulas", "[mixing]") {
  // (1 + 2 cos(2 pi k / n)) / 3, the least at k = n/2.
  for (int64_t n : {4, 8, 100, 1000})
    CHECK(caps::smallest_eigenvalue(caps::uniform_mixing(ring(n)))
          == Approx(-1.0 / 3).epsilon(1e-8));
  CHECK(caps::smallest_eigenvalue(caps::uniform_mixing(ring(5)))
        == Approx((1 + 2 * cosine(4, 5)) / 3).epsilon(1e-8));
  for (int64_t n : {2, 3, 50})
    CHECK(caps::smallest_eigenvalue(caps::uniform_mixing(complete(n)))
          == Approx(0).margin(1e-9));
  // Two nodes that swap.
  auto swapping = caps::uniform_mixing({{1}, {0}});
  caps::set_weight(swapping, 0, 1, 1);
  caps::set_weight(swapping, 1, 0, 1);
  CHECK(caps::smallest_eigenvalue(swapping) == Approx(-1));
  CHECK(caps::smallest_eigenvalue(caps::uniform_mixing(chain(3)))
        == Approx(-1.0 / 6).epsilon(1e-8));
  CHECK(caps::smallest_eigenvalue(caps::uniform_mixing({{}})) == 1);
  CHECK_THROWS_WITH(
    caps::smallest_eigenvalue(caps::uniform_mixing(one_way_exponential(8))),
    contains(
      "node 0 gives weight 0.25 to node 7, but the reverse weight is 0"));
}

TEST_CASE("lazy mixing moves every eigenvalue halfway to 1", "[mixing]") {
  auto mixing = caps::metropolis_hastings_mixing(chain(10));
  auto lazy = caps::lazy_mixing(mixing);
  CHECK_NOTHROW(caps::check_doubly_stochastic(lazy));
  CHECK(caps::smallest_eigenvalue(lazy)
        == Approx((1 + caps::smallest_eigenvalue(mixing)) / 2));
  CHECK(caps::spectral_gap(lazy) == Approx(caps::spectral_gap(mixing) / 2));
}

TEST_CASE("fastest mixing matches known optima", "[mixing]") {
  // On a ring all edges weigh the same, and both ends of the spectrum are
  // equally far from 0: 1 - 2 w (1 - cos(2 pi/n)) = 4 w - 1.
  for (int64_t n : {4, 8, 20}) {
    auto mixing = caps::fastest_mixing(ring(n));
    caps::check_doubly_stochastic(mixing);
    caps::check_symmetric(mixing);
    auto step = 1 - std::cos(2 * std::numbers::pi / static_cast<double>(n));
    auto best = 4 / (2 + step) - 1;
    CHECK(caps::contraction_factor(mixing) >= best - 1e-9);
    CHECK(caps::contraction_factor(mixing) <= best + 0.05 * (1 - best));
  }
  // A chain of three: 1/2 each.
  auto three = caps::fastest_mixing(chain(3));
  CHECK(caps::contraction_factor(three) == Approx(0.5).margin(0.01));
  for (auto graph : {complete(6), chain(10), ring(31)})
    CHECK(caps::contraction_factor(caps::fastest_mixing(graph))
          <= caps::contraction_factor(caps::metropolis_hastings_mixing(graph))
               + 1e-12);
}

} // namespace mixing_test
