// Tests workers that share one step budget (protocol.shared_steps).

#include "tests/runtime/support/recorded_run.hpp"
#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"

#include <ATen/ops/equal.h>

#include <fmt/format.h>

#include <map>

namespace shared_steps_test {

using namespace caps;
using namespace caps::test;

namespace {

using list = std::vector<std::string>;

/// Three workers, the first of which is four times slower, and a server; 72
/// updates, 24 for each of them.
list settings_of(const std::string& protocol) {
  return {fmt::format("protocol={{name=\"{}\", shared_steps=true}}", protocol),
          "node=[{id=0, slowdown=4}]"};
}

constexpr node_id server = 3;

/// Collects the steps per node and the server's parameters per epoch.
class run_history final : public run_observer {
public:
  void notify(const run_event& event) override {
    match(
      event, [&](const metrics_row& x) { steps[x.node] = x.step; },
      [&](const evaluation_report& x) {
        weights[x.position] = to_tensor(x.weights).clone();
      },
      [&](const run_end& x) { end = x; });
  }

  std::map<node_id, int64_t> steps;
  std::map<int64_t, at::Tensor> weights;
  run_end end;
};

run_history execute(list settings, const list& more = {}) {
  settings.insert(settings.end(), more.begin(), more.end());
  auto plan = small_plan(settings);
  run_history result;
  run_settings run_settings;
  run_settings.threads = 2;
  if (plan.scenario.clock == "virtual")
    run_virtual(plan, run_settings, {result});
  else
    run_real(plan, run_settings, {result});
  return result;
}

} // namespace

TEST_CASE("faster workers take more of the shared steps", "[shared_steps]") {
  auto protocol = GENERATE("async_sgd", "async_diloco", "easgd");
  auto clock = GENERATE("virtual", "real");
  INFO(protocol << ", " << clock);
  // The delay makes worker 0 slow on the real clock, on any machine.
  auto run = execute(settings_of(protocol),
                     {fmt::format("clock.kind={}", clock),
                      "node=[{id=0, slowdown=4, delay='30ms'}]"});
  CHECK(run.end.text == "");
  CHECK(run.steps[server] == 72);
  CHECK(run.steps[0] < 24);
  CHECK(run.steps[1] + run.steps[2] > 48);
}

TEST_CASE("a run with shared steps replays", "[shared_steps]") {
  auto protocol = GENERATE("async_sgd", "async_diloco", "easgd");
  INFO(protocol);
  temporary_folder folder;
  auto run = record(folder / "run.caps", settings_of(protocol), 2);
  REQUIRE(run.end.text == "");
  check_replays(run);
}

TEST_CASE("workers finish even if the server's final message is dropped",
          "[shared_steps]") {
  for (int seed = 1; seed <= 40; ++seed) {
    INFO("seed " << seed);
    auto run = execute(settings_of("async_sgd"),
                       {fmt::format("seed={}", seed),
                        "link={latency='1ms', message_loss=0.1}",
                        "communication.timeout=adaptive"});
    CHECK(run.end.text == "");
    CHECK(run.steps[server] == 72);
  }
}

TEST_CASE("learning rate schedules follow the global step count",
          "[shared_steps]") {
  // Workers 1 and 2 take 1.5 times their nominal steps, so a schedule on local
  // steps would reach a rate of 0 early.
  list settings{R"(protocol={name="async_diloco", shared_steps=true})",
                "protocol.local_steps=2",
                R"(protocol={outer="sgd", outer_lr=0.5, outer_momentum=0})",
                "protocol.outer_nesterov=false",
                "node=[{id=0, slowdown=1000}]",
                R"(lr_schedule={kind="polynomial", length=4, power=1})"};
  auto run = execute(settings);
  REQUIRE(run.end.text == "");
  REQUIRE(run.weights.size() == 4);
  CHECK_FALSE(at::equal(run.weights[3], run.weights[4]));
}

TEST_CASE("shared steps have no effect with identical workers",
          "[shared_steps]") {
  // A round that spans the run ends at each worker's quota, and the learning
  // rate follows the steps within it.
  auto protocol = GENERATE("async_diloco", "easgd");
  INFO(protocol);
  auto run = [&](bool shared) {
    return execute({fmt::format("protocol={{name=\"{}\", local_steps=500, "
                                "shared_steps={}}}",
                                protocol, shared),
                    "lr_schedule={kind=\"cosine\", unit=\"step\", length=24}"});
  };
  auto one = run(true), other = run(false);
  REQUIRE(one.end.text == "");
  CHECK(one.steps == other.steps);
  CHECK(at::equal(one.weights[4], other.weights[4]));
}

TEST_CASE("a fork cannot enable shared steps", "[shared_steps]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"protocol.name=async_sgd"}, 1);
  recording_file file{run.file};
  CHECK_THROWS_WITH(make_changes(file, {{5, {"protocol.shared_steps=true"}}},
                                 built_in_components()),
                    contains("protocol.shared_steps: cannot change"));
}

TEST_CASE("shared steps require a single server", "[shared_steps]") {
  auto settings = settings_of("async_sgd");
  settings.emplace_back("protocol.servers=2");
  CHECK_THROWS_WITH(small_plan(settings),
                    contains("shared_steps requires a single server"));
}

} // namespace shared_steps_test
