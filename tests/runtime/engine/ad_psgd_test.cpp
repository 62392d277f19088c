// Tests asynchronous pairwise averaging. protocol_reference_test.cpp checks the
// update rule against a golden trajectory.

#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "tests/runtime/support/recorded_run.hpp"
#include "tests/support/max_or_nan.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/equal.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace ad_psgd_test {

using namespace caps;
using namespace caps::test;

namespace {

using list = std::vector<std::string>;

/// Collects the final parameters and metrics of all nodes.
class result_collector final : public run_observer {
public:
  void notify(const run_event& event) override {
    match(
      event,
      [&](const evaluation_report& report) {
        weights[report.stamp.source] = to_tensor(report.weights).clone();
        steps[report.stamp.source] = report.stamp.step;
      },
      [&](const metrics_row& x) { ends[x.node] = x.time; },
      [&](const node_metrics& report) {
        for (const auto& y : report.values)
          metrics[{report.stamp.source, y.name}] = y.value;
      });
  }

  /// Returns the sum of a metric over all nodes.
  double sum_of(const std::string& name) const {
    double result = 0;
    for (const auto& [key, value] : metrics)
      if (key.second == name)
        result += value;
    return result;
  }

  at::Tensor mean() const {
    auto result = weights.begin()->second.clone();
    for (auto i = std::next(weights.begin()); i != weights.end(); ++i)
      result += i->second;
    return result / static_cast<double>(weights.size());
  }

  double spread() const {
    double result = 0;
    for (const auto& [node, w] : weights)
      result = max_or_nan(result, (w - mean()).norm().item<double>());
    return result;
  }

  std::map<node_id, at::Tensor> weights;
  std::map<node_id, int64_t> steps;
  std::map<node_id, double> ends;
  std::map<std::pair<node_id, std::string>, double> metrics;
};

result_collector run(const list& more) {
  list settings{"protocol.name=ad_psgd", "nodes.count=5", "data.groups=5"};
  settings.insert(settings.end(), more.begin(), more.end());
  auto plan = small_plan(settings);
  result_collector result;
  auto end = run_virtual(plan, {}, {result});
  INFO(end.text);
  REQUIRE(end.text.empty());
  for (const auto& [node, steps] : result.steps)
    REQUIRE(steps == plan.training.epochs * plan.training.steps_per_epoch);
  return result;
}

} // namespace

TEST_CASE("pairwise averaging preserves the mean on every graph", "[ad_psgd]") {
  auto topology = GENERATE("ring", "chain", "star", "full");
  // Simultaneous requests, or requests in random order.
  auto timing = GENERATE(
    list{},
    list{"compute.step_time_std=3ms", "link.latency=2ms", "link.jitter=2ms"},
    list{"link.latency=15ms", "protocol.attempts=3"});
  INFO(topology << " " << fmt::format("{}", fmt::join(timing, " ")));
  list settings{fmt::format("topology.kind={}", topology), "optimizer.lr=0",
                "optimizer.momentum=0", "model.shared_init=false"};
  settings.insert(settings.end(), timing.begin(), timing.end());
  auto first = settings;
  first.emplace_back("training.batch_size=0");
  first.emplace_back("training.epochs=1");
  auto early = run(first);
  // If replies take longer than steps, the hub of a star is always waiting and
  // declines all requests. With E[W] = I - L/8 and the star's second eigenvalue
  // 1, its own 24 averages would leave (7/8)^12 = 20% of the spread.
  settings.emplace_back("training.epochs=18");
  auto late = run(settings);
  CHECK((late.mean() - early.mean()).norm().item<double>()
        < 1e-12 * early.mean().norm().item<double>());
  CHECK(late.spread() < 0.05 * early.spread());
  CHECK(late.sum_of("pairs_averaged") > 24);
}

TEST_CASE("AD-PSGD does not wait for a straggler", "[ad_psgd]") {
  auto run_result = run({"node=[{id=2, slowdown=10}]"});
  // 24 updates of 10 ms.
  for (auto [node, end] : run_result.ends)
    CHECK(end == Approx(node == 2 ? 2.4 : 0.24).epsilon(0.01));
  CHECK(run_result.sum_of("pairs_averaged") > 24);
}

TEST_CASE("AD-PSGD tolerates dropped messages", "[ad_psgd]") {
  auto run_result = run({"link.message_loss=0.3", "link.latency=1ms",
                         "communication.timeout=20ms", "link.duplicate=0.2"});
  CHECK(run_result.sum_of("pairs_averaged") > 24);
  CHECK(run_result.spread() < 1);
}

TEST_CASE("AD-PSGD on a single node is plain SGD", "[ad_psgd]") {
  auto alone = run({"nodes.count=1", "data.groups=1"});
  list sgd{"nodes.count=1", "data.groups=1", "protocol.name=dsgd"};
  auto plan = small_plan(sgd);
  result_collector dsgd;
  REQUIRE(run_virtual(plan, {}, {dsgd}).text.empty());
  CHECK(at::equal(alone.weights.at(0), dsgd.weights.at(0)));
}

} // namespace ad_psgd_test
