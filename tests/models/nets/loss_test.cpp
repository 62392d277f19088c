#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/nets/loss.hpp"
#include "tests/models/nets/support.hpp"

#include <ATen/ops/allclose.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/log_softmax.h>
#include <ATen/ops/sigmoid.h>

namespace loss_test {

using namespace caps;
using namespace caps::test;

namespace {

const data_shape four_classes{{3}, 4};

float loss_of(const loss_options& options, const at::Tensor& output,
              const at::Tensor& target) {
  return with_loss(make_net("logistic", four_classes), options, four_classes)
    ->loss(output, target)
    .item<float>();
}

} // namespace

TEST_CASE("losses match their formulas", "[loss]") {
  auto scores = random_input({{4}, 0}, 6);
  auto target = at::arange(6).remainder(4);
  auto is_class = at::arange(4).unsqueeze(0).eq(target.unsqueeze(1));
  auto logs = at::log_softmax(scores, 1);
  auto one_hot = is_class.to(at::kFloat);
  auto smooth = one_hot * 0.8 + 0.2 / 4;
  auto is = [&](const loss_options& options, const at::Tensor& expected) {
    CHECK(loss_of(options, scores, target)
          == Approx(expected.item<float>()).epsilon(1e-5));
  };
  is({}, -(logs * one_hot).sum(1).mean());
  is({"cross_entropy", 0}, -(logs * one_hot).sum(1).mean());
  is({"default", 0.2}, -(logs * smooth).sum(1).mean());
  is({"mse", 0}, (scores - one_hot).square().mean());
  auto share = at::sigmoid(scores);
  is({"binary_cross_entropy", 0},
     -(one_hot * share.log() + (1 - one_hot) * (1 - share).log()).mean());
}

TEST_CASE("a model uses its default loss unless overridden", "[loss]") {
  auto model = make_net("logistic", four_classes);
  CHECK(with_loss(model, {}, four_classes) == model);
  const data_shape rows{{5}, 0};
  auto least_squares = make_net("least_squares", rows);
  CHECK_THROWS_AS(with_loss(least_squares, {"cross_entropy", 0}, rows),
                  input_error);
  auto changed = with_loss(least_squares, {"mse", 0}, rows);
  CHECK(changed->loss(at::arange(3, at::kFloat), at::arange(3, at::kFloat) + 2)
          .item<float>()
        == 4);
  CHECK_FALSE(changed->sums_loss());
}

} // namespace loss_test
