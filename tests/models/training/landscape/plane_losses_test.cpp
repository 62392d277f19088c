// Compares loss landscape evaluation with plain LibTorch forward passes.

#include "tests/support/catch.hpp"

#include "models/nets/net_builder.hpp"
#include "models/tensor/threads.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/landscape/directions.hpp"
#include "models/training/task_evaluation.hpp"
#include "tests/models/nets/support.hpp"
#include "tests/support/set_options.hpp"

#include <ATen/ops/argmax.h>
#include <ATen/ops/cross_entropy_loss.h>

#include "models/training/native_task.hpp"
#include <cmath>
#include <thread>

namespace plane_losses_test {

using namespace caps;
using namespace caps::test;

namespace {

/// A randomly initialized model with two random directions.
struct subject {
  dataset_pair data;
  std::shared_ptr<const net> model;
  std::shared_ptr<const caps::task> task = make_native_task(model);
  parameter_plane plane;
  at::Tensor buffers;
  std::vector<int64_t> indices;

  subject(const std::shared_ptr<const net>& network, dataset_pair datasets,
          int64_t count, at::ScalarType type = at::kFloat)
    : data(std::move(datasets)), model(network),
      indices(static_cast<size_t>(count)) {
    instance fresh{network, 5, type};
    random_stream stream{3};
    const auto& layout = network->layout();
    plane.origin = fresh.weights;
    plane.first = random_direction(layout, fresh.weights, stream);
    plane.second = random_direction(layout, fresh.weights, stream);
    buffers = fresh.buffers;
    for (size_t i = 0; i < indices.size(); ++i)
      indices[i] = static_cast<int64_t>(i * 2);
  }

  /// Reference evaluation with plain LibTorch.
  evaluation plain(double a, double b) const {
    auto weights = plane.origin + plane.first * a + plane.second * b;
    auto samples = data.train->gather(indices, weights.scalar_type());
    auto parameters = parameter_views(model->layout(), weights);
    auto statistics = buffer_views(model->layout(), buffers);
    at::NoGradGuard no_grad;
    auto scores
      = model->forward({parameters, statistics, false, {}}, samples.input);
    auto hits = scores.argmax(1).eq(samples.target).sum().item<int64_t>();
    return {at::cross_entropy_loss(scores, samples.target).item<double>(),
            static_cast<double>(hits) / static_cast<double>(indices.size())};
  }

  evaluation evaluate(const at::Tensor& weights) const {
    task_evaluation work{*task,       weights, buffers,
                         *data.train, indices, evaluation_batch_size};
    return work.run_all();
  }

  evaluation_sum loss_at(double a, double b) const {
    return evaluate_in_batches(*task, point_of(plane, a, b), buffers,
                               *data.train, indices, evaluation_batch_size);
  }
};

dataset_pair pictures(int64_t channels, int64_t side, int64_t count = 250) {
  return configured(built_in_datasets(), "synthetic",
                    {{"train", count},
                     {"test", int64_t{10}},
                     {"channels", channels},
                     {"height", side},
                     {"width", side}})
    ->make({{}, 3});
}

std::shared_ptr<const net> net_for(const std::string& name,
                                   const dataset_pair& data) {
  return make_net(name, data.train->shape());
}

void check_parity(const subject& fixture) {
  for (auto [a, b] : {std::pair{0., 0.}, std::pair{0.7, -0.4},
                      std::pair{-1., 1.}, std::pair{3., 2.}}) {
    INFO(a << ", " << b);
    auto got
      = to_evaluation(fixture.loss_at(a, b), fixture.data.train->shape());
    auto expected = fixture.plain(a, b);
    CHECK(got.loss == Approx(expected.loss).epsilon(2e-6));
    // Nearly tied logits may flip one prediction.
    CHECK(std::abs(*got.accuracy - *expected.accuracy) < 0.011);
  }
}

} // namespace

TEST_CASE("plane losses of small models match a plain forward pass",
          "[plane_losses]") {
  init_math_threads();
  auto name
    = GENERATE(as<std::string>{}, "logistic", "mlp", "lenet5", "cnn1", "cnn2");
  auto side = GENERATE(12, 28, 13);
  auto channels = GENERATE(1, 3);
  INFO(name << " on " << channels << " x " << side << " x " << side);
  auto data = pictures(channels, side);
  subject fixture{net_for(name, data), data, 100};
  check_parity(fixture);
}

TEST_CASE("plane losses support normalization layers", "[plane_losses]") {
  init_math_threads();
  auto with_buffers = GENERATE(false, true);
  auto data = pictures(3, 32, 40);
  subject fixture{with_buffers
                    ? configured(built_in_nets(), "mlp", {{"batch_norm", true}})
                        ->make(data.train->shape())
                    : net_for("resnet10_gn", data),
                  data, 20};
  check_parity(fixture);
}

TEST_CASE("plane losses support strides and odd image sizes",
          "[plane_losses]") {
  init_math_threads();
  auto data = pictures(2, 11);
  net_builder builder{"odd", data.train->shape()};
  builder.conv("a", {.filters = 5, .kernel = {.size = 3, .stride = 2}}).relu();
  builder.conv(
    "b", {.filters = 9, .kernel = {.size = 2, .padding = 1}, .bias = false});
  builder.max_pool({.size = 3, .stride = 3}).dropout(0.5).flatten();
  builder.linear("c", 11).relu().linear("d", 10);
  subject fixture{builder.finish(), data, 61};
  check_parity(fixture);
}

TEST_CASE("plane losses support overlapping pooling windows",
          "[plane_losses]") {
  init_math_threads();
  auto data = pictures(1, 12);
  net_builder builder{"overlapping", data.train->shape()};
  builder.conv("a", {.filters = 4, .kernel = {.size = 3}}).relu();
  builder.max_pool({.size = 3, .stride = 2}).flatten();
  builder.linear("b", 10);
  subject x{builder.finish(), data, 50};
  check_parity(x);
}

TEST_CASE("the loss at the origin equals the model's loss", "[plane_losses]") {
  init_math_threads();
  auto data = pictures(1, 28, 500);
  subject fixture{net_for("lenet5", data), data, 230};
  auto itself = fixture.evaluate(fixture.plane.origin);
  auto shape = fixture.data.train->shape();
  auto origin = to_evaluation(fixture.loss_at(0, 0), shape);
  CHECK(origin.loss == itself.loss);
  CHECK(origin.accuracy == itself.accuracy);
}

TEST_CASE("plane losses support float64 and regression", "[plane_losses]") {
  init_math_threads();
  auto data = pictures(1, 12);
  subject doubles{net_for("lenet5", data), data, 60, at::kDouble};
  check_parity(doubles);
  auto rows = configured(built_in_datasets(), "least_squares",
                         {{"rows", int64_t{30}}, {"features", int64_t{4}}})
                ->make({{}, 1});
  subject line{net_for("least_squares", rows), rows, 12, at::kDouble};
  auto got = to_evaluation(line.loss_at(1, 1), rows.train->shape());
  auto weights = point_of(line.plane, 1, 1);
  auto expected = line.evaluate(weights);
  CHECK(got.loss == expected.loss);
  CHECK_FALSE(got.accuracy);
}

TEST_CASE("plane losses are bit-identical across threads", "[plane_losses]") {
  init_math_threads();
  auto data = pictures(1, 12);
  subject x{net_for("lenet5", data), data, 120};
  std::vector<double> alone(8), together(8);
  for (size_t i = 0; i < alone.size(); ++i)
    alone[i] = x.loss_at(0.1 * static_cast<double>(i), -0.3).loss;
  std::vector<std::thread> threads;
  for (size_t first : {0u, 1u, 2u})
    threads.emplace_back([&, first] {
      init_math_threads();
      for (auto i = first; i < together.size(); i += 3)
        together[i] = x.loss_at(0.1 * static_cast<double>(i), -0.3).loss;
    });
  for (auto& thread : threads)
    thread.join();
  CHECK(together == alone);
}

TEST_CASE("plane losses preserve non-finite values", "[plane_losses]") {
  init_math_threads();
  auto data = pictures(1, 12);
  subject fixture{net_for("lenet5", data), data, 60};
  for (auto far : {1e30, 1e38}) {
    auto got = fixture.loss_at(far, far).loss;
    auto expected = fixture.plain(far, far).loss;
    CHECK(std::isfinite(got) == std::isfinite(expected));
  }
}

} // namespace plane_losses_test
