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
  instance net_instance{own, 1, type}, general_instance{general, 1, type};
  batch some{random_input(data, samples, 2, type),
             random_target(data, samples)};
  auto compute = [&](instance& by) {
    return compute_gradient(*by.model, {by.weights, by.gradient, by.buffers},
                            some, {});
  };
  REQUIRE(own->analytic_gradient(net_instance.weights, some.input, some.target,
                                 net_instance.gradient));
  REQUIRE(!general->analytic_gradient(general_instance.weights, some.input,
                                      some.target, general_instance.gradient));
  auto quick = compute(net_instance), slow = compute(general_instance);
  auto tolerance = type == at::kDouble ? 1e-12 : 1e-5;
  CHECK(quick.loss == Approx(slow.loss).epsilon(tolerance));
  CHECK(quick.correct == slow.correct);
  CHECK(quick.samples == samples);
  CHECK(net_instance.gradient.sub(general_instance.gradient)
          .abs()
          .max()
          .item<double>()
        < tolerance);
  CHECK(general_instance.gradient.abs().max().item<double>() > 0.01);
}

TEST_CASE("large logistic models fall back to autograd", "[logistic]") {
  const data_shape data{{28, 28}, 10};
  instance net_instance{make_logistic(data), 1};
  CHECK(!net_instance.model->analytic_gradient(
    net_instance.weights, random_input(data, 2), random_target(data, 2),
    net_instance.gradient));
}

} // namespace logistic_test
