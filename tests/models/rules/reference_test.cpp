#include "tests/support/catch.hpp"

#include "tests/models/support/reference.hpp"

#include "models/rules/isvr.hpp"
#include "tests/support/max_or_nan.hpp"

#include <algorithm>
#include <cmath>

namespace reference_test {

using caps::test::vector;

namespace {

/// The largest difference of two vectors relative to the largest element.
double relative_error(const vector& actual, const vector& expected) {
  REQUIRE(actual.size() == expected.size());
  double difference = 0;
  double scale = 0;
  for (size_t i = 0; i < actual.size(); ++i) {
    difference
      = caps::test::max_or_nan(difference, std::abs(actual[i] - expected[i]));
    scale = std::max(scale, std::abs(expected[i]));
  }
  return difference / scale;
}

} // namespace

TEST_CASE("the rules follow the golden trajectories", "[reference]") {
  auto files = caps::test::reference_files();
  REQUIRE(files.size() >= 41);
  for (const auto& file : files) {
    auto ref = caps::test::read_reference(file);
    INFO(file.string() << ": " << ref.protocol);
    REQUIRE(ref.trajectory.size() > 1);
    auto last = static_cast<int64_t>(ref.trajectory.size()) - 1;
    caps::test::simulate(ref, last, [&](int64_t k, const auto& weights) {
      for (size_t i = 0; i < ref.nodes; ++i) {
        INFO("node " << i << " after " << k << " steps");
        const auto& expected = ref.trajectory.at(static_cast<size_t>(k)).at(i);
        REQUIRE(relative_error(weights[i], expected) <= 1e-9);
      }
    });
  }
}

TEST_CASE("the golden files cover the expected rules", "[reference]") {
  auto files = caps::test::reference_files();
  for (auto rule :
       {"dsgd", "gossip_sgd", "pdmm_sgd", "admm_sgd", "pdmm_isvr", "admm_isvr",
        "local_sgd", "diloco", "lars", "sgd", "adam", "adamw"}) {
    INFO(rule);
    CHECK(std::any_of(files.begin(), files.end(), [&](const auto& file) {
      return caps::test::read_reference(file).runs(rule);
    }));
  }
}

namespace {

/// Runs `ref` for `steps` steps and returns the largest relative distance of a
/// node from `goal`.
double distance_after(const caps::test::reference& ref, int64_t steps,
                      const vector& goal) {
  double result = 0;
  caps::test::simulate(ref, steps, [&](int64_t k, const auto& weights) {
    if (k == steps)
      for (const auto& w : weights)
        result = caps::test::max_or_nan(result, relative_error(w, goal));
  });
  return result;
}

vector equal_weights(const caps::test::reference& ref) {
  return vector(ref.nodes, 1.0);
}

} // namespace

TEST_CASE("C-ADMM reaches the minimizer and consensus", "[reference]") {
  for (auto name : {"ecl_dsgd_ring3", "ecl_dsgd_chain3"}) {
    auto ref = caps::test::built_in_reference(name);
    INFO(name);
    ref.protocol = "c_admm";
    ref.hyper.mu = 20;
    ref.hyper.rho = 2;
    auto goal = caps::test::minimizer(ref, equal_weights(ref));
    CHECK(distance_after(ref, 2000, goal) < 1e-12);
  }
}

TEST_CASE("both ISVR rules reach the minimizer and consensus", "[reference]") {
  for (auto name : matrix_cases(
         5, std::array{"ecl_pdmm_isvr_ring3", "ecl_pdmm_isvr_round8_ring3",
                       "ecl_admm_isvr_piw2_ring3",
                       "ecl_pdmm_isvr_piw05_gcoef_ring3",
                       "ecl_pdmm_isvr_piw05_gcoef_chain3"})) {
    for (auto rule : {"pdmm_isvr", "admm_isvr"}) {
      auto ref = caps::test::built_in_reference(name);
      ref.protocol = rule;
      INFO(name << " with " << rule);
      auto goal = caps::test::minimizer(ref, equal_weights(ref));
      CHECK(distance_after(ref, 12'000, goal) < 1e-9);
    }
  }
}

TEST_CASE("without use_gcoef degrees weight the minimizer", "[reference]") {
  auto ref = caps::test::built_in_reference("ecl_pdmm_isvr_round8_chain3");
  vector weights;
  for (const auto& list : ref.neighbors)
    weights.push_back(
      1
      / caps::isvr_eta({.piw = ref.hyper.piw, .steps_per_round = ref.round},
                       ref.hyper.learning_rate, list.size()));
  CHECK(distance_after(ref, 6000, caps::test::minimizer(ref, weights)) < 1e-9);
  CHECK(
    distance_after(ref, 6000, caps::test::minimizer(ref, equal_weights(ref)))
    > 1e-3);
}

} // namespace reference_test
