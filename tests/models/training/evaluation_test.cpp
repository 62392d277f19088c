#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/image_dataset.hpp"
#include "models/data/row_dataset.hpp"
#include "models/tensor/threads.hpp"
#include "models/training/native_task.hpp"
#include "models/training/task_evaluation.hpp"
#include "tests/models/data/support.hpp"
#include "tests/models/nets/support.hpp"
#include "tests/support/set_options.hpp"

#include <ATen/ops/cross_entropy_loss.h>
#include <ATen/ops/mv.h>

#include <cmath>
#include <numeric>
#include <thread>

namespace evaluation_test {

using namespace caps;
using namespace caps::test;

namespace {

evaluation evaluate(const instance& net, const dataset& data,
                    std::span<const int64_t> indices, int64_t chunk) {
  auto model = make_native_task(net.model);
  task_evaluation work{*model, net.weights, net.buffers, data, indices, chunk};
  return work.run_all();
}

struct subject {
  dataset_pair data = configured(built_in_datasets(), "synthetic",
                                 {{"train", int64_t{700}},
                                  {"test", int64_t{10}},
                                  {"height", int64_t{12}},
                                  {"width", int64_t{12}}})
                        ->make({{}, 3});
  instance net{make_net("logistic", data.train->shape())};
  std::vector<int64_t> indices = std::vector<int64_t>(500);

  subject() {
    for (size_t i = 0; i < indices.size(); ++i)
      indices[i] = static_cast<int64_t>(i * 3 % 700);
  }

  evaluation run(int64_t chunk) const {
    return evaluate(net, *data.train, indices, chunk);
  }

  evaluation_sum sum_of(std::span<const int64_t> chunk, int64_t top = 1) const {
    return make_native_task(net.model)->evaluate(net.weights, net.buffers,
                                                 *data.train, chunk, top);
  }
};

} // namespace

TEST_CASE("evaluation matches directly computed loss and accuracy",
          "[evaluation]") {
  init_math_threads();
  subject fixture;
  auto batch = fixture.data.train->gather(fixture.indices, at::kFloat);
  auto scores = fixture.net.forward(batch.input);
  auto loss = at::cross_entropy_loss(scores, batch.target).item<double>();
  auto correct = scores.argmax(1).eq(batch.target).sum().item<int64_t>();
  auto result = fixture.run(500);
  CHECK(result.loss == loss);
  CHECK(result.accuracy == static_cast<double>(correct) / 500);
  CHECK(correct > 0);
  CHECK(correct < 500);
}

TEST_CASE("the chunk size does not matter", "[evaluation]") {
  init_math_threads();
  subject fixture;
  auto whole = fixture.run(500);
  for (int64_t chunk : {1, 7, 64, 499, 1'000}) {
    auto parts = fixture.run(chunk);
    CHECK(std::abs(parts.loss - whole.loss) < 1e-6);
    CHECK(parts.accuracy == whole.accuracy);
  }
}

TEST_CASE("multi-threaded evaluation is bit-identical", "[evaluation]") {
  init_math_threads();
  subject fixture;
  auto chunks = evaluation_chunks(fixture.indices, 64);
  REQUIRE(chunks.size() == 8);
  CHECK(chunks.back().size() == 500 - 7 * 64);
  std::vector<evaluation_sum> sums(chunks.size());
  std::vector<std::thread> threads;
  for (size_t first : {0u, 1u})
    threads.emplace_back([&, first] {
      init_math_threads();
      for (auto i = first; i < chunks.size(); i += 2)
        sums[i] = fixture.sum_of(chunks[i]);
    });
  for (auto& thread : threads)
    thread.join();
  auto result = to_evaluation(combine(sums), fixture.data.train->shape());
  auto expected = fixture.run(64);
  CHECK(result.loss == expected.loss);
  CHECK(result.accuracy == expected.accuracy);
}

TEST_CASE("top-k accuracy grows with k", "[evaluation]") {
  subject fixture;
  auto right
    = [&](int64_t top) { return fixture.sum_of(fixture.indices, top).correct; };
  auto classes = fixture.data.train->shape().classes;
  CHECK(right(1) < right(2));
  CHECK(right(classes) == 500);
  CHECK(right(classes + 1) == 500);
}

TEST_CASE("evaluation leaves weights without gradients", "[evaluation]") {
  subject fixture;
  auto before = fixture.net.weights.clone();
  fixture.net.weights.set_requires_grad(true);
  fixture.run(100);
  CHECK_FALSE(fixture.net.weights.grad().defined());
  CHECK(fixture.net.weights.equal(before));
}

TEST_CASE("regression has a loss and no accuracy", "[evaluation]") {
  auto data = configured(built_in_datasets(), "least_squares",
                         {{"rows", int64_t{30}}, {"features", int64_t{4}}})
                ->make({{}, 1})
                .train;
  instance net{make_net("least_squares", data->shape()), 1, at::kDouble};
  std::vector<int64_t> all(30);
  std::iota(all.begin(), all.end(), 0);
  auto batch = data->gather(all, at::kDouble);
  auto expected = (at::mv(batch.input, net.weights.narrow(0, 0, 4))
                   + net.weights[4] - batch.target)
                    .square()
                    .mean()
                  * 0.5;
  for (int64_t chunk : {30, 8}) {
    auto result = evaluate(net, *data, all, chunk);
    CHECK_FALSE(result.accuracy.has_value());
    CHECK(result.loss == Approx(expected.item<double>()).epsilon(1e-12));
  }
}

TEST_CASE("an evaluation needs samples", "[evaluation]") {
  subject fixture;
  fixture.indices.clear();
  CHECK_THROWS_AS(fixture.run(10), input_error);
}

} // namespace evaluation_test
