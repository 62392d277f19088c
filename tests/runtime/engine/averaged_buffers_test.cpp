// Tests averaging of BatchNorm statistics between peers.

#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/errors.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/run/resource_estimate.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <ATen/ops/equal.h>
#include <ATen/ops/stack.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

namespace averaged_buffers_test {

using namespace caps;

namespace {

using words = std::vector<std::string>;

/// Non-IID image shards and a model with BatchNorm.
constexpr auto scenario_text = R"(
seed = 3
nodes.count = 4
topology = {kind = "full"}
data = {name = "synthetic", train = 128, test = 24, height = 6, width = 6}
partition = {kind = "shards", shards_per_node = 1}
model = {name = "mlp", hidden = [6], batch_norm = true, dtype = "float64"}
training = {batch_size = 8, epochs = 3}
optimizer.lr = 0.05
compute.step_time = "10ms"
)";

run_plan plan_with(const words& settings) {
  return make_plan(
    parse_scenario(scenario_text, "test", settings, built_in_components()));
}

/// The final state of a run.
struct result final : run_observer {
  void notify(const run_event& event) override {
    match(event, [&](const evaluation_report& report) {
      if (!report.final)
        return;
      weights.push_back(to_tensor(report.weights).clone());
      buffers.push_back(to_tensor(report.buffers).clone());
      messages += report.messages_sent;
      bytes += report.bytes_sent;
    });
  }

  /// Returns the spread of the statistics across nodes.
  double spread() const {
    return at::stack(buffers).std(0).norm().item<double>();
  }

  run_end end;
  std::vector<at::Tensor> weights;
  std::vector<at::Tensor> buffers;
  uint64_t messages = 0;
  uint64_t bytes = 0;
};

result run(const words& settings) {
  auto plan = plan_with(settings);
  result outcome;
  outcome.end = run_virtual(plan, {}, {outcome});
  REQUIRE(outcome.end.text.empty());
  REQUIRE(outcome.buffers.size() == 4);
  return outcome;
}

words operator+(words x, const std::string& y) {
  x.push_back(y);
  return x;
}

} // namespace

TEST_CASE(
  "averaging reduces the spread of statistics and leaves weights unchanged",
  "[averaged_buffers]") {
  auto settings = GENERATE(
    words{"protocol.mix=fresh"}, words{"protocol.mix=last"},
    words{"protocol.mix=fresh", "communication.kind=random_matching"},
    words{"protocol.mix=fresh", "protocol.compressor=half"},
    words{"protocol.name=gossip_sgd"},
    words{"protocol.name=gossip_sgd", "communication.kind=rotation"},
    words{"protocol={name=\"pdmm_sgd\", mu=50, eta=1}"},
    words{"protocol={name=\"pdmm_isvr\"}",
          "communication={kind=\"round\", steps=3}"},
    words{"protocol.name=c_admm"}, words{"protocol.name=push_sum"},
    words{"protocol.name=push_sum",
          "topology={kind=\"exponential\", directed=true}"},
    words{"protocol.name=choco_sgd"},
    words{"protocol.name=d_squared", "topology.lazy=true"},
    words{"protocol.name=gradient_tracking"},
    words{"protocol.name=local_sgd", "protocol.local_steps=3"},
    words{"protocol.name=diloco", "protocol.local_steps=2"},
    words{"protocol.name=slowmo", "protocol.local_steps=3"},
    words{"protocol.name=sparta", "protocol.ratio=0.1"},
    words{"protocol.name=exact_diffusion"});
  INFO(fmt::format("{}", fmt::join(settings, " ")));
  auto local = run(settings + "model.tensors={'*'='local'}");
  auto averaged = run(settings);
  CHECK(local.spread() > 0.1);
  CHECK(averaged.spread() < 0.7 * local.spread());
  // Training uses only the statistics of the current batch.
  for (size_t i = 0; i < local.weights.size(); ++i)
    CHECK(at::equal(averaged.weights[i], local.weights[i]));
  // Buffers are a field of the parameter messages: name, dtype, rank, extent,
  // size, elements.
  CHECK(averaged.messages == local.messages);
  auto added = 9 + 1 + 1 + 8 + 8 + averaged.buffers[0].nbytes();
  CHECK(averaged.bytes == local.bytes + averaged.messages * added);
}

TEST_CASE("AD-PSGD averages statistics pairwise", "[averaged_buffers]") {
  words settings{"protocol.name=ad_psgd", "link.latency=1ms"};
  auto local = run(settings + "model.tensors={'*'='local'}");
  auto averaged = run(settings);
  CHECK(averaged.spread() < 0.7 * local.spread());
  CHECK(averaged.messages == local.messages);
  for (size_t i = 0; i < local.weights.size(); ++i)
    CHECK(at::equal(averaged.weights[i], local.weights[i]));
}

TEST_CASE("statistics use the same mixing weights as parameters",
          "[averaged_buffers]") {
  // Uniform mixing on a complete graph gives the global mean.
  auto all = run({"protocol.mix=fresh", "topology.mixing=uniform"});
  for (const auto& x : all.buffers)
    CHECK(x.sub(all.buffers[0]).norm().item<double>() < 1e-12);
  // In a protocol that does not mix parameters, isolated nodes keep their own
  // statistics.
  words alone{"protocol={name=\"pdmm_sgd\", mu=50, eta=1}",
              "link.message_loss=0.999999", "communication.timeout=1ms"};
  auto own = run(alone + "model.tensors={'*'='local'}");
  auto kept = run(alone);
  for (size_t i = 0; i < own.buffers.size(); ++i)
    CHECK(at::equal(kept.buffers[i], own.buffers[i]));
}

TEST_CASE("traffic estimates include averaged statistics",
          "[averaged_buffers]") {
  auto bytes = [](const words& settings) {
    return traffic_of(plan_with(settings)).bytes_per_round;
  };
  // 12 directed edges, each with two statistics for six units.
  CHECK(bytes({}) == bytes({"model.tensors={'*'='local'}"}) + 12 * 2 * 6 * 8);
}

TEST_CASE("averaging statistics during a gradient computation is deterministic",
          "[averaged_buffers]") {
  auto with = [](size_t threads) {
    auto plan = plan_with({"protocol.name=ad_psgd", "training.epochs=8",
                           "node=[{id=2, slowdown=2.7}]"});
    run_settings settings;
    settings.threads = threads;
    result outcome;
    outcome.end = run_virtual(plan, settings, {outcome});
    CHECK(outcome.end.text == "");
    return outcome;
  };
  auto one = with(1);
  for (int i = 0; i < 5; ++i) {
    auto two = with(2);
    for (size_t node = 0; node < one.buffers.size(); ++node) {
      CHECK(at::equal(one.buffers[node], two.buffers[node]));
      CHECK(at::equal(one.weights[node], two.weights[node]));
    }
  }
}

} // namespace averaged_buffers_test
