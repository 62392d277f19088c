// Tests update rules beyond the golden trajectories: in-place updates, other
// precisions, isolated nodes and invalid input.

#include "tests/support/catch.hpp"

#include "models/kernels/linear_sum.hpp"
#include "models/rules/c_admm.hpp"
#include "models/rules/choco.hpp"
#include "models/rules/d_squared.hpp"
#include "models/rules/delay_compensation.hpp"
#include "models/rules/elastic.hpp"
#include "models/rules/gossip.hpp"
#include "models/rules/gradient_tracking.hpp"
#include "models/rules/isvr.hpp"
#include "models/rules/pdmm_sgd.hpp"
#include "models/rules/push_sum.hpp"

#include <ATen/ops/arange.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/full.h>
#include <ATen/ops/zeros.h>
#include <ATen/ops/zeros_like.h>

#include <functional>
#include <vector>

namespace rules_test {

namespace {

/// Three layers, the second longer than a block.
caps::parameter_layout example_layout() {
  caps::parameter_layout result;
  result.add("a.weight", {3, 5}, caps::parameter_role::matrix);
  result.add("a.bias", {3}, caps::parameter_role::bias);
  result.add("b.weight", {61, 67}, caps::parameter_role::matrix);
  result.add("c.weight", {9}, caps::parameter_role::norm_weight);
  result.add("c.bias", {9}, caps::parameter_role::norm_bias);
  return result;
}

const auto layout = example_layout();

at::Tensor wave(double phase, at::ScalarType dtype) {
  return at::arange(layout.numel(), at::kDouble)
    .mul(0.37)
    .add(phase)
    .sin()
    .to(dtype);
}

/// A node's vectors, and those of its neighbors.
struct vectors {
  at::Tensor weights;
  at::Tensor gradient;
  at::Tensor multiplier;
  std::vector<at::Tensor> received;
  std::vector<at::Tensor> sent;
  std::vector<caps::dual_edge> edges;

  explicit vectors(at::ScalarType dtype, int neighbors = 4)
    : weights(wave(0, dtype)), gradient(wave(1, dtype)),
      multiplier(wave(2, dtype)) {
    for (int j = 0; j < neighbors; ++j) {
      received.push_back(wave(3 + j, dtype));
      sent.push_back(at::zeros_like(weights));
      edges.push_back({.sign = j % 2 == 0 ? 1.0 : -1.0,
                       .received = wave(7 + j, dtype),
                       .average = wave(11 + j, dtype),
                       .parameters = received.back(),
                       .prepared = at::zeros_like(weights)});
    }
  }

  /// Returns all outputs of a rule except the new weights.
  std::vector<at::Tensor> written() const {
    std::vector<at::Tensor> result = sent;
    result.push_back(multiplier);
    for (const auto& edge : edges) {
      result.push_back(edge.average);
      result.push_back(edge.prepared);
    }
    return result;
  }
};

using rule = std::function<void(const vectors&, const at::Tensor& next)>;

struct named_rule {
  const char* name;
  rule run;
};

const std::vector<named_rule> rules{
  {"gossip",
   [](const vectors& x, const at::Tensor& next) {
     caps::gossip(x.weights, x.received, x.sent, next);
   }},
  {"pdmm_sgd",
   [](const vectors& x, const at::Tensor& next) {
     caps::pdmm_sgd({}, 0.01, layout, {x.weights, x.gradient, x.edges, next});
   }},
  {"admm_sgd",
   [](const vectors& x, const at::Tensor& next) {
     caps::pdmm_sgd({}, 0.01, layout,
                    {x.weights, x.gradient, x.edges, next, /*averaging=*/true});
   }},
  {"pdmm_isvr",
   [](const vectors& x, const at::Tensor& next) {
     caps::pdmm_isvr({}, 0.1, {x.weights, x.gradient, x.edges, next});
   }},
  {"admm_isvr",
   [](const vectors& x, const at::Tensor& next) {
     caps::pdmm_isvr(
       {}, 0.1, {x.weights, x.gradient, x.edges, next, /*averaging=*/true});
   }},
  {"c_admm",
   [](const vectors& x, const at::Tensor& next) {
     caps::c_admm({}, x.weights, x.gradient, x.received, x.multiplier, next);
   }},
  {"delay compensation",
   [](const vectors& x, const at::Tensor& next) {
     caps::compensate_delay(x.gradient, x.weights, x.received[0], 2, next);
   }},
  {"push_sum",
   [](const vectors& operands, const at::Tensor& next) {
     caps::push_sum_mass own{operands.weights, 0.75};
     caps::push_sum_gather(caps::push_sum_share(own, 2, next),
                           {{{operands.received[0], 0.5}}}, next,
                           operands.sent[0]);
   }},
  {"d_squared",
   [](const vectors& x, const at::Tensor& next) {
     caps::d_squared(x.weights, x.received[0], x.multiplier, next);
   }},
  {"gradient tracking",
   [](const vectors& x, const at::Tensor& next) {
     caps::track_gradient(x.weights, x.received[0], x.multiplier, next);
   }},
  {"difference",
   [](const vectors& x, const at::Tensor& next) {
     caps::difference(x.weights, x.received[0], next);
   }},
  {"elastic pull",
   [](const vectors& x, const at::Tensor& next) {
     caps::elastic_pull(x.weights, x.received[0], 0.25, next);
   }},
  {"choco_average",
   [](const vectors& operands, const at::Tensor& next) {
     caps::choco_average(operands.weights, operands.multiplier,
                         operands.received[0], 0.125, 0.75, next);
   }},
};

void check_close(const at::Tensor& x, const at::Tensor& expected,
                 double tolerance) {
  auto error = x.to(at::kDouble).sub(expected).abs().max().item<double>();
  CHECK(error <= tolerance);
}

} // namespace

TEST_CASE("rules are bit-identical in place and out of place", "[rules]") {
  // Degrees up to 3 have specialized kernels.
  auto neighbors = GENERATE(1, 2, 3, 4);
  for (const auto& tested_rule : rules) {
    INFO(tested_rule.name << ", " << neighbors << " neighbors");
    vectors here{at::kFloat, neighbors};
    vectors there{at::kFloat, neighbors};
    auto next = at::zeros_like(there.weights);
    tested_rule.run(here, here.weights);
    tested_rule.run(there, next);
    CHECK(at::equal(here.weights, next));
    for (size_t k = 0; k < here.written().size(); ++k)
      CHECK(at::equal(here.written()[k], there.written()[k]));
    CHECK(at::equal(there.weights, wave(0, at::kFloat)));
  }
}

TEST_CASE("rules work in every precision", "[rules]") {
  // bfloat16 uses the tensor-operation fallback.
  auto dtype = GENERATE(at::kFloat, at::kBFloat16);
  auto tolerance = dtype == at::kFloat ? 2e-6 : 0.1;
  auto neighbors = GENERATE(1, 2, 3, 4);
  for (const auto& tested_rule : rules) {
    INFO(tested_rule.name << ", " << neighbors << " neighbors");
    vectors coarse{dtype, neighbors};
    vectors fine{at::kDouble, neighbors};
    auto coarse_next = at::zeros_like(coarse.weights);
    auto fine_next = at::zeros_like(fine.weights);
    tested_rule.run(coarse, coarse_next);
    tested_rule.run(fine, fine_next);
    check_close(coarse_next, fine_next, tolerance);
    for (size_t k = 0; k < fine.written().size(); ++k)
      check_close(coarse.written()[k], fine.written()[k], tolerance);
  }
}

TEST_CASE("low-degree kernels match the general kernel", "[rules]") {
  // Pad to degree 4 with all-zero neighbors, which do not affect a dual step.
  auto count = GENERATE(1, 2, 3);
  auto averaging = GENERATE(false, true);
  auto proximity = GENERATE(0., 0.3);
  INFO(count << " neighbors" << (averaging ? ", averaging" : ""));
  vectors few{at::kFloat, count};
  vectors many{at::kFloat};
  for (auto j = static_cast<size_t>(count); j < 4; ++j)
    for (auto x : {many.edges[j].received, many.edges[j].average,
                   many.edges[j].parameters})
      x.zero_();
  auto step = [&](const vectors& operands) {
    auto next = at::zeros_like(operands.weights);
    caps::run(
      {operands.weights, operands.gradient, operands.edges, next, averaging},
      {3, next.numel() - 3}, {0.9, -0.1, 0.2, proximity});
    return next;
  };
  CHECK(at::equal(step(few), step(many)));
  for (size_t j = 0; j < few.edges.size(); ++j) {
    CHECK(at::equal(few.edges[j].average, many.edges[j].average));
    CHECK(at::equal(few.edges[j].prepared, many.edges[j].prepared));
  }
}

TEST_CASE("gossip can be split into consecutive calls", "[rules]") {
  vectors all{at::kFloat}, some{at::kFloat, 3}, last{at::kFloat};
  auto next = at::zeros_like(all.weights);
  caps::gossip(all.weights, all.received, all.sent, next);
  caps::gossip(some.weights, some.received, some.sent, some.weights);
  caps::gossip(some.weights, std::span{last.received}.last(1),
               std::span{last.sent}.last(1), some.weights);
  CHECK(at::equal(some.weights, next));
  CHECK(at::equal(last.sent[3], all.sent[3]));
  CHECK(at::equal(some.sent[1], all.sent[1]));
}

TEST_CASE("in C-ADMM, doubling rho equals duplicating each neighbor",
          "[rules]") {
  vectors operands{at::kDouble, 4}, two_edges{at::kDouble, 2};
  operands.received = {two_edges.received[0], two_edges.received[1],
                       two_edges.received[0], two_edges.received[1]};
  auto four = at::zeros_like(operands.weights),
       two = at::zeros_like(operands.weights);
  caps::c_admm({.rho = 0.5, .mu = 8}, operands.weights, operands.gradient,
               operands.received, operands.multiplier, four);
  caps::c_admm({.rho = 1, .mu = 8}, two_edges.weights, two_edges.gradient,
               two_edges.received, two_edges.multiplier, two);
  check_close(two, four, 1e-14);
  check_close(two_edges.multiplier, operands.multiplier, 1e-14);
}

TEST_CASE("dual rules skip undefined outputs", "[rules]") {
  vectors all{at::kDouble};
  vectors some{at::kDouble};
  for (auto& edge : some.edges) {
    edge.prepared = at::Tensor{};
    edge.average = at::Tensor{};
    edge.parameters = at::Tensor{};
  }
  auto next = at::zeros_like(all.weights);
  caps::pdmm_isvr({}, 0.1, {all.weights, all.gradient, all.edges, next});
  caps::pdmm_isvr({}, 0.1,
                  {some.weights, some.gradient, some.edges, some.weights});
  CHECK(at::equal(next, some.weights));
  caps::pdmm_sgd_options no_proximity{.rho = 0};
  CHECK_NOTHROW(
    caps::pdmm_sgd(no_proximity, 0.1, layout,
                   {some.weights, some.gradient, some.edges, some.weights}));
}

TEST_CASE("a node without neighbors does an SGD step", "[rules]") {
  vectors operands{at::kDouble};
  auto expected = operands.weights.sub(operands.gradient.mul(0.125));
  auto next = at::zeros_like(operands.weights);
  caps::pdmm_sgd({}, 0.125, layout,
                 {operands.weights, operands.gradient, {}, next});
  check_close(next, expected, 1e-15);
  caps::pdmm_isvr(
    {.piw = 2}, 0.125,
    {operands.weights, operands.gradient, {}, next, /*averaging=*/true});
  check_close(next, expected, 1e-15);
  caps::c_admm({.mu = 8}, operands.weights, operands.gradient, {},
               at::zeros_like(operands.weights), next);
  check_close(next, expected, 1e-15);
  caps::gossip(operands.weights, {}, {}, next);
  CHECK(at::equal(next, operands.weights));
}

TEST_CASE("delay compensation corrects to first order", "[rules]") {
  // The gradient of w^2/2 is w, and its square approximates the curvature.
  auto old = at::full({4}, 2.0, at::kDouble);
  auto now = at::full({4}, 2.5, at::kDouble);
  auto gradient = old.clone();
  caps::compensate_delay(gradient, now, old, 0.25, gradient);
  CHECK(at::equal(gradient, at::full({4}, 2.5, at::kDouble)));
  caps::compensate_delay(gradient, now, now, 0.25, gradient);
  CHECK(at::equal(gradient, at::full({4}, 2.5, at::kDouble)));
}

TEST_CASE("an elastic pull moves node and center by the same distance",
          "[rules]") {
  // They start 8 apart, and each moves by a quarter of that.
  auto x = at::full({4}, 10.0, at::kDouble);
  auto center = at::full({4}, 2.0 + 2.0, at::kDouble);
  caps::elastic_pull(x, center, 0.25, x);
  CHECK(at::equal(x, at::full({4}, 8.0, at::kDouble)));
}

TEST_CASE("rules refuse parameters out of range", "[rules]") {
  vectors operands{at::kDouble};
  auto isvr = [&](double piw, int64_t steps, double lr) {
    caps::pdmm_isvr(
      {.piw = piw, .steps_per_round = steps}, lr,
      {operands.weights, operands.gradient, operands.edges, operands.weights});
  };
  CHECK_THROWS_WITH(isvr(2, 1, 0.1),
                    contains("piw 2 with 1 steps per round and 4 neighbors")
                      && contains("below 1.25"));
  CHECK_THROWS_AS(isvr(1.25, 1, 0.1), caps::input_error);
  CHECK_THROWS_AS(isvr(0, 1, 0.1), caps::input_error);
  CHECK_THROWS_AS(isvr(NAN, 1, 0.1), caps::input_error);
  CHECK_THROWS_AS(isvr(1, 0, 0.1), caps::input_error);
  CHECK_THROWS_AS(isvr(1, 1, 0), caps::input_error);
  CHECK_NOTHROW(isvr(2, 8, 0.1));

  auto pdmm = [&](caps::pdmm_sgd_options options, double lr) {
    caps::pdmm_sgd(
      options, lr, layout,
      {operands.weights, operands.gradient, operands.edges, operands.weights});
  };
  CHECK_THROWS_WITH(pdmm({.mu = 0}, 0.1), contains("mu is 0"));
  CHECK_THROWS_WITH(pdmm({.eta = -1}, 0.1), contains("eta is -1"));
  CHECK_THROWS_WITH(pdmm({.rho = NAN}, 0.1), contains("rho is nan"));
  CHECK_THROWS_WITH(pdmm({}, INFINITY), contains("learning rate is inf"));
  CHECK_THROWS_WITH(caps::check(caps::c_admm_options{.rho = 0}),
                    contains("rho is 0"));
  CHECK_THROWS_WITH(caps::check(caps::c_admm_options{.mu = -3}),
                    contains("mu is -3"));
  CHECK_THROWS_AS(caps::compensate_delay(operands.gradient, operands.weights,
                                         operands.weights, -1,
                                         operands.gradient),
                  caps::input_error);
  for (auto alpha : {0.0, 1.0, -0.5, double{NAN}})
    CHECK_THROWS_AS(caps::elastic_pull(operands.weights, operands.received[0],
                                       alpha, operands.weights),
                    caps::input_error);
}

TEST_CASE("rules reject mismatched vectors", "[rules]") {
  for (const auto& tested_rule : rules) {
    INFO(tested_rule.name);
    vectors bad{at::kDouble};
    bad.received[0] = bad.edges[0].received = at::zeros({3}, at::kDouble);
    CHECK_THROWS_AS(tested_rule.run(bad, bad.weights), caps::error);
  }
  vectors operands{at::kDouble};
  caps::parameter_layout other;
  other.add("w", {3}, caps::parameter_role::matrix);
  CHECK_THROWS_WITH(caps::pdmm_sgd({}, 0.1, other,
                                   {operands.weights, operands.gradient,
                                    operands.edges, operands.weights}),
                    contains("but the model has 3"));
}

} // namespace rules_test
