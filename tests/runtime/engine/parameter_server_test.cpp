#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "models/optim/sgd.hpp"
#include "models/training/gradient.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/equal.h>
#include <ATen/ops/zeros.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>

namespace parameter_server_test {

using namespace caps;

namespace {

/// Least squares in double precision; `more` overrides keys.
run_plan plan_of(const std::vector<std::string>& more) {
  constexpr auto text = R"(
seed = 5
nodes.count = 4
data.name = "least_squares"
data.rows = 24
data.features = 7
data.groups = 4
data.spread = 1
partition.kind = "contiguous"
model.name = "least_squares"
model.intercept = false
model.dtype = "float64"
training.batch_size = 0
training.epochs = 25
optimizer.lr = 0.01
protocol.name = "sync_sgd"
)";
  auto result
    = make_plan(parse_scenario(text, "test", more, built_in_components()));
  auto numel = result.model->layout().numel();
  result.training.start_weights = at::zeros({numel}, at::kDouble);
  result.training.start_buffers = at::zeros({0}, at::kDouble);
  return result;
}

class recorder final : public run_observer {
public:
  void notify(const run_event& event) override {
    match(
      event, [&](const metrics_row& x) { rows.push_back(x); },
      [&](const node_event& x) { events.push_back(x.text); },
      [&](const node_metrics& x) { metrics[x.stamp.source] = x; },
      [&](const evaluation_report& report) {
        weights = to_tensor(report.weights).clone();
        versions.push_back(report.stamp.step);
      });
  }

  bool logged(const std::string& part) const {
    return std::ranges::any_of(events, [&](const std::string& x) {
      return x.find(part) != std::string::npos;
    });
  }

  /// Returns the histogram of a metric with the label `subject`.
  std::map<int64_t, double> histogram(node_id node, const std::string& name,
                                      const std::string& subject) {
    std::map<int64_t, double> result;
    for (const auto& metric : metrics[node].values)
      if (metric.name == name && metric.subject == subject)
        result[metric.bin] = metric.value;
    return result;
  }

  run_end end;
  std::vector<metrics_row> rows;
  std::vector<std::string> events;
  std::map<node_id, node_metrics> metrics;
  std::vector<int64_t> versions;
  /// The servers' final parameters.
  at::Tensor weights;
};

recorder execute(const run_plan& plan) {
  recorder result;
  run_settings settings;
  settings.threads = 2;
  result.end = plan.scenario.clock == "virtual"
                 ? run_virtual(plan, settings, {result})
                 : run_real(plan, settings, {result});
  return result;
}

recorder execute(const std::vector<std::string>& settings) {
  auto plan = plan_of(settings);
  return execute(plan);
}

std::vector<std::string> operator+(std::vector<std::string> x,
                                   const std::vector<std::string>& y) {
  x.insert(x.end(), y.begin(), y.end());
  return x;
}

/// The gradient at `weights` over the samples, without any actor.
at::Tensor gradient_at(const run_plan& plan, const at::Tensor& weights,
                       const std::vector<int64_t>& samples) {
  auto result = at::zeros_like(weights);
  gradient_tensors tensors{weights.clone(), result,
                           at::zeros({0}, at::kDouble)};
  plan.model->gradient(tensors, {*plan.data.train, samples});
  return result;
}

void check_error(const std::vector<std::string>& settings,
                 const std::string& expected) {
  try {
    plan_of(settings);
    FAIL("accepted");
  } catch (const input_error& e) {
    INFO(e.what());
    CHECK(std::string{e.what()}.find(expected) != std::string::npos);
  }
}

double largest(const at::Tensor& x) {
  return x.abs().max().item().toDouble();
}

} // namespace

TEST_CASE("sync_sgd with n workers equals SGD with n times the batch size",
          "[parameter_server]") {
  auto plan = plan_of({"optimizer.momentum=0.9"});
  // Gradients are summed over the batch, so the mean of n gradients equals the
  // gradient of the union at 1/n of the learning rate.
  sgd rule{{.learning_rate = 0.01 / 4, .momentum = 0.9}};
  std::vector<int64_t> all;
  for (const auto& shard : plan.node_shards)
    all.insert(all.end(), shard.begin(), shard.end());
  REQUIRE(all.size() == 96);
  auto expected = at::zeros({7}, at::kDouble);
  for (int step = 0; step < 25; ++step)
    rule.step(expected, gradient_at(plan, expected, all), expected);
  auto result = execute(plan);
  REQUIRE(result.end.text == "");
  CHECK(largest(expected) > 0.1);
  CHECK(largest(result.weights - expected) <= 1e-13 * largest(expected));
  CHECK(result.versions.size() == 25);
  CHECK(result.versions.back() == 25);
}

TEST_CASE("several servers match a single server", "[parameter_server]") {
  auto servers = GENERATE(2, 3, 7);
  auto setting = fmt::format("protocol.servers={}", servers);
  auto momentum = std::string{"optimizer.momentum=0.5"};
  auto one = execute({momentum});
  auto several = execute({momentum, setting});
  REQUIRE(several.end.text == "");
  CHECK(at::equal(one.weights, several.weights));
  CHECK(several.versions == one.versions);
  // Each node has one row; only the first server's has test metrics.
  auto last = std::ranges::count_if(
    several.rows, [](const metrics_row& x) { return x.position == 25; });
  CHECK(last == 4 + servers);
  for (const auto& x : several.rows)
    CHECK(x.test.get(loss_metric).has_value() == (x.node == 4));
}

TEST_CASE("sync_sgd gives the same result on both clocks",
          "[parameter_server]") {
  auto now = execute({"clock.kind=real"});
  REQUIRE(now.end.text == "");
  CHECK(at::equal(now.weights, execute(std::vector<std::string>{}).weights));
}

TEST_CASE("a worker that starts before its server does not time out",
          "[parameter_server]") {
  // The start order depends on thread scheduling, so repeat the run.
  for (int i = 0; i < 30; ++i) {
    auto result
      = execute({"clock.kind=real", "training.epochs=1",
                 "protocol.name=async_sgd", "communication.timeout=30s"});
    REQUIRE(result.end.text == "");
    for (node_id worker = 0; worker < 4; ++worker)
      REQUIRE(result.histogram(worker, "waiting_seconds", "")[0] < 30);
  }
}

TEST_CASE("async_sgd with one worker is plain SGD", "[parameter_server]") {
  auto clock = GENERATE("virtual", "real");
  auto servers = GENERATE(1, 3);
  auto plan = plan_of({"protocol.name=async_sgd", "nodes.count=1",
                       "training.batch_size=5", "optimizer.momentum=0.9",
                       "training.epochs=3", "optimizer.lr=0.003",
                       fmt::format("protocol.servers={}", servers),
                       fmt::format("clock.kind={}", clock)});
  sgd rule{{.learning_rate = 0.003, .momentum = 0.9}};
  sampler walk{
    plan.node_shards[0], {.batch_size = 5}, random_stream{5, 0, "shuffle"}};
  auto expected = at::zeros({7}, at::kDouble);
  for (int step = 0; step < 3 * 20; ++step) {
    auto batch = walk.next();
    rule.step(expected,
              gradient_at(plan, expected, {batch.begin(), batch.end()}),
              expected);
  }
  auto result = execute(plan);
  REQUIRE(result.end.text == "");
  CHECK(at::equal(result.weights, expected));
  CHECK(result.histogram(1, "staleness", "0")
        == std::map<int64_t, double>{{0, 60}});
}

TEST_CASE("async_sgd corrects stale gradients as published",
          "[parameter_server]") {
  auto lambda = GENERATE(0.0, 0.7);
  auto inverse = GENERATE(false, true);
  // A gradient takes 10 ms on worker 0 and 37 ms on worker 1, so worker 0 makes
  // three or four updates per gradient of worker 1.
  auto plan
    = plan_of({"protocol.name=async_sgd", "nodes.count=2", "training.epochs=8",
               "optimizer.lr=0.001", "compute.step_time=10ms",
               "node=[{id=1, delay=\"27ms\"}]",
               fmt::format("protocol.compensation={}", lambda),
               fmt::format("protocol.staleness_rate={}",
                           inverse ? "inverse" : "constant")});
  auto weights = at::zeros({7}, at::kDouble);
  std::vector<at::Tensor> pulled{weights.clone(), weights.clone()};
  std::vector<int64_t> version{0, 0}, time{10, 37}, left{8, 8};
  std::vector<std::map<int64_t, double>> histograms(2);
  for (int64_t step = 0; step < 16; ++step) {
    size_t i = left[1] == 0 || (left[0] > 0 && time[0] < time[1]) ? 0 : 1;
    auto g = gradient_at(plan, pulled[i], plan.node_shards[i]);
    auto staleness = step - version[i];
    ++histograms[i][staleness];
    auto rate = inverse && staleness > 1
                  ? 0.001 * (1 / static_cast<double>(staleness))
                  : 0.001;
    weights = weights - rate * (g + lambda * (g * g * (weights - pulled[i])));
    pulled[i] = weights.clone();
    version[i] = step + 1;
    time[i] += i == 0 ? 10 : 37;
    --left[i];
  }
  auto result = execute(plan);
  REQUIRE(result.end.text == "");
  CHECK(result.histogram(2, "staleness", "0") == histograms[0]);
  CHECK(result.histogram(2, "staleness", "1") == histograms[1]);
  CHECK(histograms[1].contains(3));
  CHECK(largest(result.weights - weights) <= 1e-13 * largest(weights));
}

TEST_CASE("a worker never gets further ahead than max_staleness",
          "[parameter_server]") {
  std::vector<std::string> settings{
    "protocol.name=async_sgd", "training.epochs=40",
    "node=[{id=2, slowdown=6.5}, {id=0, slowdown=1.3}]"};
  auto furthest = [](recorder& recorded) {
    int64_t result = 0;
    for (auto of : {"0", "1", "2", "3"})
      for (auto [ahead, count] : recorded.histogram(4, "steps_ahead", of))
        result = std::max(result, ahead);
    return result;
  };
  auto free = execute(settings);
  CHECK(furthest(free) > 20);
  auto bound = GENERATE(0, 1, 4);
  auto bounded = execute(
    settings + std::vector{fmt::format("protocol.max_staleness={}", bound)});
  REQUIRE(bounded.end.text == "");
  CHECK(furthest(bounded) == bound);
  CHECK(bounded.versions.back() == 160);
}

TEST_CASE("sync_sgd drops late gradients of backup workers",
          "[parameter_server]") {
  auto result
    = execute({"protocol.backup_workers=1", "node=[{id=3, slowdown=3.5}]"});
  REQUIRE(result.end.text == "");
  CHECK(result.versions.back() == 25);
  auto dropped = result.histogram(4, "late_gradients_dropped", "");
  CHECK(dropped[0] == 7); // one every 3.5 steps
  // Each step applies the mean gradient of the other three workers.
  auto plan = plan_of({});
  sgd rule{{.learning_rate = 0.01 / 3}};
  std::vector<int64_t> first;
  for (size_t i = 0; i < 3; ++i)
    first.insert(first.end(), plan.node_shards[i].begin(),
                 plan.node_shards[i].end());
  auto expected = at::zeros({7}, at::kDouble);
  for (int step = 0; step < 25; ++step)
    rule.step(expected, gradient_at(plan, expected, first), expected);
  CHECK(largest(result.weights - expected) <= 1e-13 * largest(expected));
}

TEST_CASE("min_workers decides whether losing a worker fails the run",
          "[parameter_server]") {
  std::vector<std::string> silent{"fault=[{node=2, at='1ms'}]",
                                  "communication.timeout=300ms"};
  SECTION("sync_sgd ends with an error") {
    auto result = execute(silent);
    CHECK(result.end.code == exit_code::lost);
    CHECK(result.end.text.find("without worker 2") != std::string::npos);
    CHECK(result.end.text.find("min_workers is 4") != std::string::npos);
  }
  SECTION("sync_sgd continues") {
    auto result
      = execute(silent + std::vector<std::string>{"protocol.min_workers=3"});
    CHECK(result.end.text == "");
    CHECK(result.versions.back() == 25);
    CHECK(result.logged("server 4 continues without worker 2"));
  }
  SECTION("async_sgd continues") {
    auto more = GENERATE(as<std::string>{}, "", "protocol.max_staleness=2");
    auto result = execute(
      silent + std::vector<std::string>{"protocol.name=async_sgd"}
      + (more.empty() ? std::vector<std::string>{} : std::vector{more}));
    CHECK(result.end.text == "");
    CHECK(result.versions.back() == 75);
    CHECK(result.logged("server 4 continues without worker 2"));
  }
  SECTION("at least one worker is required") {
    auto result
      = execute({"fault=[{node=0, at='1ms'}, {node=1, at='1ms'}, {node=2, "
                 "at='1ms'}, {node=3, at='1ms'}]",
                 "communication.timeout=300ms", "protocol.name=async_sgd"});
    CHECK(result.end.code == exit_code::lost);
    CHECK(result.end.text.find("0 of 4 workers are left") != std::string::npos);
  }
}

TEST_CASE("parameter server runs are deterministic", "[parameter_server]") {
  std::vector<std::string> settings{
    "protocol.name=async_sgd", "compute.delay=30ms", "compute.delay_std=20ms",
    "training.batch_size=4",   "training.epochs=5",  "optimizer.lr=0.002",
    "protocol.servers=2",      "link.latency=3ms"};
  auto first = execute(settings);
  auto second = execute(settings);
  REQUIRE(first.end.text == "");
  CHECK(at::equal(first.weights, second.weights));
  CHECK(first.histogram(4, "staleness", "1").size() > 2);
  CHECK(first.histogram(4, "staleness", "1")
        == second.histogram(4, "staleness", "1"));
}

TEST_CASE("invalid parameter server settings are rejected",
          "[parameter_server]") {
  check_error({"protocol.backup_workers=4"},
              "less than the number of workers, 4");
  check_error({"protocol.name=async_sgd", "protocol.max_staleness=-1"},
              "max_staleness");
  check_error({"protocol.name=async_sgd", "protocol.max_staleness=1.5"},
              "must be an integer or inf");
  check_error({"protocol={name=\"sync_sgd\", compensation=0.5}"},
              "unknown key 'protocol.compensation'");
  check_error({"protocol.min_workers=5"}, "only 4 workers");
  check_error({"protocol.servers=8"}, "cannot split 7 parameters");
  check_error({"topology.kind=full"}, "topology.kind: is not used by sync_sgd");
  check_error({"model.shared_init=false"}, "model.shared_init");
  check_error({"nodes.count=3", "data.name=\"synthetic\"",
               "model.name=\"logistic\"", "partition.kind=\"labels\""},
              "10 classes evenly among 3 nodes");
}

} // namespace parameter_server_test
