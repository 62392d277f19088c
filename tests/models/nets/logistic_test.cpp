#include "tests/support/catch.hpp"

#include "models/nets/logistic.hpp"

#include "models/nets/loss.hpp"
#include "tests/models/nets/support.hpp"

namespace logistic_test {

using namespace caps;
using namespace caps::test;

TEST_CASE("the analytic gradient matches autograd", "[logistic]") {
  const data_shape data{{1, 3, 3}, 10};
  constexpr int64_t samples = 16;
  auto type = GENERATE(at::kDouble, at::kFloat);
  auto own = make_logistic(data);
  // The same loss, differentiated by autograd.
  auto general = with_loss(own, {.kind = "cross_entropy"}, data);
  instance x{own, 1, type}, y{general, 1, type};
  batch some{random_input(data, samples, 2, type),
             random_target(data, samples)};
  auto compute = [&](instance& by) {
    return compute_gradient(*by.model, {by.weights, by.gradient, by.buffers},
                            some, {});
  };
  REQUIRE(
    own->analytic_gradient(x.weights, some.input, some.target, x.gradient));
  REQUIRE(!general->analytic_gradient(y.weights, some.input, some.target,
                                      y.gradient));
  auto quick = compute(x), slow = compute(y);
  auto tolerance = type == at::kDouble ? 1e-12 : 1e-5;
  CHECK(quick.loss == Approx(slow.loss).epsilon(tolerance));
  CHECK(quick.correct == slow.correct);
  CHECK(quick.samples == samples);
  CHECK(x.gradient.sub(y.gradient).abs().max().item<double>() < tolerance);
  CHECK(y.gradient.abs().max().item<double>() > 0.01);
}

TEST_CASE("large logistic models fall back to autograd", "[logistic]") {
  const data_shape data{{28, 28}, 10};
  instance x{make_logistic(data), 1};
  CHECK(!x.model->analytic_gradient(x.weights, random_input(data, 2),
                                    random_target(data, 2), x.gradient));
}

} // namespace logistic_test
