#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/fused_pass.hpp"
#include "models/rules/averaging.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/allclose.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/full.h>
#include <ATen/ops/zeros_like.h>

#include <numeric>
#include <vector>

namespace averaging_test {

namespace {

// Spans several blocks and ends in a partial one.
constexpr int64_t n = caps::fused_block_numel * 2 + 77;

std::vector<at::Tensor> powers_of_two(size_t count, at::ScalarType dtype) {
  std::vector<at::Tensor> result;
  for (size_t j = 0; j < count; ++j)
    result.push_back(at::full({n}, static_cast<double>(1 << j), dtype));
  return result;
}

} // namespace

TEST_CASE("averaging sums any number of neighbors", "[averaging]") {
  auto count = GENERATE(0u, 1u, 2u, 3u, 4u, 5u, 9u);
  auto dtype = GENERATE(at::kFloat, at::kDouble, at::kBFloat16);
  auto received = powers_of_two(count, dtype);
  std::vector<double> shares(count, 0.5);
  auto w = at::full({n}, 100, dtype);
  auto expected = 25 + 0.5 * ((1 << count) - 1);
  auto next = at::zeros_like(w);
  caps::average(w, 0.25, received, shares, next);
  if (dtype != at::kBFloat16) {
    CHECK(at::equal(next, at::full({n}, expected, dtype)));
  } else {
    CHECK(at::allclose(next.to(at::kDouble),
                       at::full({n}, expected, at::kDouble), 0.01));
  }
  caps::average(w, 0.25, received, shares, w);
  CHECK(at::equal(w, next));
}

TEST_CASE("uniform averaging of equal vectors is the identity", "[averaging]") {
  auto w = at::full({n}, 3.5, at::kDouble);
  std::vector<at::Tensor> received{w.clone(), w.clone(), w.clone()};
  auto next = at::empty_like(w);
  caps::average_uniformly(w, received, next);
  CHECK(at::equal(w, next));
}

TEST_CASE("averaging rejects mismatched vectors", "[averaging]") {
  auto w = at::full({4}, 1.0, at::kFloat);
  std::vector<at::Tensor> longer{at::full({5}, 1.0, at::kFloat)};
  std::vector<at::Tensor> shorter{at::full({3}, 1.0, at::kFloat)};
  std::vector<at::Tensor> doubles{at::full({4}, 1.0, at::kDouble)};
  for (const auto& received : {shorter, longer, doubles})
    CHECK_THROWS_AS(caps::average_uniformly(w, received, w), caps::error);
  std::vector<double> two{0.5, 0.5};
  std::vector<at::Tensor> one{w.clone()};
  CHECK_THROWS_AS(caps::average(w, 0.5, one, two, w), caps::error);
}

TEST_CASE("ordered averaging is bit-identical on all nodes", "[averaging]") {
  auto dtype = GENERATE(at::kFloat, at::kDouble);
  for (size_t nodes : {2u, 3u, 5u, 7u, 11u}) {
    std::vector<at::Tensor> all;
    for (size_t i = 0; i < nodes; ++i)
      all.push_back(at::arange(n, at::kDouble)
                      .mul(0.37)
                      .add(static_cast<double>(i))
                      .sin()
                      .to(dtype));
    auto share = 1 / static_cast<double>(nodes);
    std::vector<double> shares(nodes - 1, share);
    // The self weight differs from the others by rounding error.
    auto kept = 1 - std::accumulate(shares.begin(), shares.end(), 0.);
    std::vector<at::Tensor> means;
    for (size_t i = 0; i < nodes; ++i) {
      auto others = all;
      others.erase(others.begin() + static_cast<std::ptrdiff_t>(i));
      auto& mean = means.emplace_back(at::empty_like(all[i]));
      caps::average_in_order(all[i], kept, others, shares, i, mean);
      CHECK(at::equal(mean, means[0]));
    }
    auto expected = all[0].to(at::kDouble);
    for (size_t i = 1; i < nodes; ++i)
      expected = expected + all[i].to(at::kDouble);
    CHECK(at::allclose(means[0].to(at::kDouble), expected * share, 1e-5, 1e-6));
  }
}

TEST_CASE("ordered averaging applies the given weights", "[averaging]") {
  auto w = at::full({n}, 8.0, at::kDouble);
  std::vector<at::Tensor> others{at::full({n}, 16.0, at::kDouble),
                                 at::full({n}, 32.0, at::kDouble)};
  std::vector<double> shares{0.25, 0.125};
  auto next = at::empty_like(w);
  for (size_t place : {0u, 1u, 2u}) {
    caps::average_in_order(w, 0.625, others, shares, place, next);
    CHECK(at::equal(next, at::full({n}, 5.0 + 4 + 4, at::kDouble)));
  }
  shares.pop_back();
  CHECK_THROWS_AS(caps::average_in_order(w, 1, others, shares, 0, next),
                  caps::error);
}

} // namespace averaging_test
