// End-to-end tests of message race detection.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <vector>

namespace race_test {

using namespace caps::test;

namespace {

nlohmann::json races(const cli_sandbox& sandbox,
                     const std::vector<std::string>& more = {}) {
  std::vector<std::string> arguments{"race", "out/run.caps", "--node", "1",
                                     "--json"};
  arguments.insert(arguments.end(), more.begin(), more.end());
  auto got = sandbox.caps(arguments);
  INFO(got.err);
  REQUIRE(got.code == 0);
  return nlohmann::json::parse(got.out);
}

void check_pairs(const nlohmann::json& all) {
  for (const auto& race : all["races"]) {
    CHECK(race["first"]["sequence"] < race["second"]["sequence"]);
    CHECK(race["first"]["source"] != race["second"]["source"]);
    if (race["parameters_apart"] > 0.0)
      CHECK(race["decided"] == true);
  }
}

} // namespace

TEST_CASE("arrival order does not affect synchronous training", "[race]") {
  cli_sandbox sandbox;
  // Neighbors start their steps at different times, so messages are buffered.
  REQUIRE(sandbox
            .train({"--set", "training.epochs=4", "--set",
                    "compute={step_time=\"10ms\", step_time_std=\"3ms\"}"})
            .code
          == 0);
  auto got = races(sandbox, {"--events", "100"});
  CHECK(got["races"].size() > 5);
  check_pairs(got);
  for (const auto& race : got["races"]) {
    CHECK(race["parameters_apart"] == 0.0);
    if (race.contains("losses"))
      CHECK(race["losses"]["recorded"] == race["losses"]["swapped"]);
  }
}

TEST_CASE("arrival order affects asynchronous training", "[race]") {
  auto clock = GENERATE("virtual", "real");
  INFO(clock);
  cli_sandbox sandbox;
  REQUIRE(sandbox
            .train({"--set", "protocol.name=gossip_sgd", "--set",
                    "communication.mode=overlap", "--set", "training.epochs=6",
                    "--set", std::string{"clock.kind="} + clock, "--set",
                    "compute={delay=\"6ms\", delay_std=\"2ms\"}", "--set",
                    "link={latency=\"3ms\", jitter=\"1ms\"}"})
            .code
          == 0);
  auto got = races(sandbox, {"--events", "60", "--at", "200", "--gradients",
                             "5", "--simulate", "2"});
  check_pairs(got);
  REQUIRE(got["decided"] >= 2);
  int played = 0, changed = 0;
  for (const auto& race : got["races"])
    if (race.contains("losses")) {
      ++played;
      CHECK(race["losses"]["recorded"].size() == 5);
      changed
        += race["losses"]["recorded"] != race["losses"]["swapped"] ? 1 : 0;
    }
  CHECK(played == 2);
  CHECK(changed > 0);
  auto text = sandbox.caps({"race", "out/run.caps", "--node", "1", "--events",
                            "60", "--at", "200", "--simulate", "0"});
  CHECK_THAT(text.out, contains("could have been reordered"));
}

TEST_CASE("race rejects unknown nodes and events", "[race]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  auto bad = [&](const std::vector<std::string>& more) {
    std::vector<std::string> arguments{"race", "out/run.caps"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    auto got = sandbox.caps(arguments);
    CHECK(got.code == 2);
    return got.err;
  };
  CHECK_THAT(bad({"--node", "3"}), contains("has nodes 0 to 2"));
  CHECK_THAT(bad({"--node", "0", "--at", "1000000"}),
             contains("does not exist"));
}

} // namespace race_test
