// Parameter servers on shards of different sizes.

#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace sample_weighting_test {

using namespace caps;
using namespace caps::test;

namespace {

using list = std::vector<std::string>;

list operator+(list x, const list& y) {
  x.insert(x.end(), y.begin(), y.end());
  return x;
}

struct final_model {
  at::Tensor weights;
  at::Tensor buffers;
};

final_model train(const list& settings) {
  auto plan = small_plan(settings);
  final_model result;
  lambda_observer collect{[&](const evaluation_report& report) {
    if (!report.final)
      return;
    result.weights = to_tensor(report.weights).clone();
    if (!report.buffers.empty())
      result.buffers = to_tensor(report.buffers).clone();
  }};
  REQUIRE(run_virtual(plan, {}, {collect}).text == "");
  return result;
}

/// Three workers hold 24, 12 and 4 samples of one class each. The input is
/// constant, so the optimal class probabilities are the workers' weights.
class class_prior_problem {
public:
  class_prior_problem() {
    std::string table = "x,label\n";
    for (int i = 0; i < 40; ++i)
      table += fmt::format("0,{}\n", i < 24 ? 0 : i < 36 ? 1 : 2);
    write_text(folder_ / "train.csv", table);
    write_text(folder_ / "test.csv", table);
  }

  /// Trains and returns the class probabilities.
  std::vector<double> solve(const list& settings) const {
    list base{
      fmt::format("data={{name='csv', path='{}'}}", (folder_ / "").string()),
      "model.name=logistic",
      "partition.kind=labels_unscaled",
      "training.batch_size=0",
      "training.epochs=200",
      "evaluation.every=200",
      "optimizer={lr=0.3}"};
    auto result = train(base + settings).weights.slice(0, -3).softmax(0);
    return {result.data_ptr<double>(), result.data_ptr<double>() + 3};
  }

private:
  temporary_folder folder_;
};

auto close_to(const std::vector<double>& expected, double margin) {
  return Catch::Matchers::Approx(expected).margin(margin);
}

const std::vector<double> by_samples{0.6, 0.3, 0.1};
const std::vector<double> equal_weights(3, 1. / 3);

} // namespace

TEST_CASE("synchronous servers weight workers by samples",
          "[sample_weighting]") {
  auto settings
    = GENERATE(list{"protocol.name=sync_sgd"},
               list{"protocol={name='sync_sgd', servers=2}",
                    "training.batch_size=7", "training.epochs=50"},
               list{"protocol={name='local_sgd', servers=1, local_steps=1}"},
               list{"protocol={name='diloco', servers=1, local_steps=1}"});
  CAPTURE(settings);
  class_prior_problem problem;
  CHECK_THAT(problem.solve(settings), close_to(by_samples, 1e-3));
  CHECK_THAT(problem.solve(settings + list{"protocol.weighting=uniform"}),
             close_to(equal_weights, 1e-3));
}

TEST_CASE("asynchronous servers weight workers by samples",
          "[sample_weighting]") {
  // A decaying learning rate removes the bias toward the last update.
  auto settings
    = list{"lr_schedule={kind='cosine', length=200}"}
      + GENERATE(list{"protocol.name=async_sgd", "optimizer.momentum=0.5"},
                 list{"protocol={name='async_diloco', local_steps=1}"},
                 list{"protocol={name='easgd', local_steps=1, moving_rate=2}"});
  CAPTURE(settings);
  class_prior_problem problem;
  CHECK_THAT(problem.solve(settings), close_to(by_samples, 0.02));
  CHECK_THAT(problem.solve(settings + list{"protocol.weighting=uniform"}),
             close_to(equal_weights, 0.02));
}

TEST_CASE("weights follow the samples that workers train on",
          "[sample_weighting]") {
  class_prior_problem problem;
  list sync{"protocol={name='sync_sgd', min_workers=1}"};
  const std::vector<double> truncated{0.4, 0.4, 0.2};
  CHECK_THAT(problem.solve(sync + list{"data.samples_per_node=8"}),
             close_to(truncated, 1e-3));
  CHECK_THAT(
    problem.solve(sync
                  + list{"fault=[{node=1, at='50ms'}]",
                         "membership={elastic=true, data='redistribute'}"}),
    close_to(by_samples, 1e-3));
}

TEST_CASE("full-batch federated averaging equals one node",
          "[sample_weighting]") {
  list fedavg{"protocol={name='local_sgd', servers=1, local_steps=1}",
              "partition={kind='quantity_skew', min_samples=4}",
              "training.batch_size=0"};
  SECTION("with a summed loss") {
    auto three = train(fedavg + list{"optimizer.lr=0.003"});
    auto one = train(fedavg + list{"optimizer.lr=0.001", "nodes.count=1"});
    CHECK(three.weights.allclose(one.weights, 0, 1e-12));
  }
  SECTION("in the running mean of batch normalization") {
    auto settings
      = fedavg
        + list{
          "data={name='synthetic', train=60, test=10, height=4, width=4}",
          "model={name='mlp', hidden=[5], batch_norm=true, dtype='float64'}",
          "training.epochs=1"};
    auto mean = [&](const list& more) {
      return train(settings + more).buffers.slice(0, 0, 5);
    };
    auto pooled = mean({"nodes.count=1"});
    CHECK(mean({}).allclose(pooled, 0, 1e-12));
    CHECK_FALSE(mean({"protocol.weighting=uniform"}).allclose(pooled, 0, 1e-6));
  }
}

} // namespace sample_weighting_test
