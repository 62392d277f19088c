// Which order of a node's events decided something. The program itself is run.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <vector>

namespace race_test {

using namespace caps::test;

namespace {

nlohmann::json races(const workshop& shop,
                     const std::vector<std::string>& more = {}) {
  std::vector<std::string> arguments{"race", "out/run.caps", "--node", "1",
                                     "--json"};
  arguments.insert(arguments.end(), more.begin(), more.end());
  auto got = shop.caps(arguments);
  INFO(got.err);
  REQUIRE(got.code == 0);
  return nlohmann::json::parse(got.out);
}

void check_pairs(const nlohmann::json& all) {
  for (const auto& x : all["races"]) {
    CHECK(x["first"]["sequence"] < x["second"]["sequence"]);
    CHECK(x["first"]["source"] != x["second"]["source"]);
    if (x["parameters_apart"] > 0.0)
      CHECK(x["decided"] == true);
  }
}

} // namespace

TEST_CASE("in rounds nothing depends on who comes first", "[race]") {
  workshop shop;
  // Neighbours begin a step apart, so that messages wait.
  REQUIRE(shop
            .train({"--set", "training.epochs=4", "--set",
                    "compute={step_time=\"10ms\", step_time_std=\"3ms\"}"})
            .code
          == 0);
  auto got = races(shop, {"--events", "100"});
  CHECK(got["races"].size() > 5);
  check_pairs(got);
  for (const auto& x : got["races"]) {
    CHECK(x["parameters_apart"] == 0.0);
    if (x.contains("losses"))
      CHECK(x["losses"]["recorded"] == x["losses"]["swapped"]);
  }
}

TEST_CASE("without rounds the order decides", "[race]") {
  auto clock = GENERATE("virtual", "real");
  INFO(clock);
  workshop shop;
  REQUIRE(shop
            .train({"--set", "protocol.name=gossip_sgd", "--set",
                    "communication.mode=overlap", "--set", "training.epochs=6",
                    "--set", std::string{"clock.kind="} + clock, "--set",
                    "compute={delay=\"6ms\", delay_std=\"2ms\"}", "--set",
                    "link={latency=\"3ms\", jitter=\"1ms\"}"})
            .code
          == 0);
  auto got = races(
    shop, {"--events", "60", "--at", "200", "--gradients", "5", "--play", "2"});
  check_pairs(got);
  REQUIRE(got["decided"] >= 2);
  int played = 0, changed = 0;
  for (const auto& x : got["races"])
    if (x.contains("losses")) {
      ++played;
      CHECK(x["losses"]["recorded"].size() == 5);
      changed += x["losses"]["recorded"] != x["losses"]["swapped"] ? 1 : 0;
    }
  CHECK(played == 2);
  CHECK(changed > 0);
  auto text = shop.caps({"race", "out/run.caps", "--node", "1", "--events",
                         "60", "--at", "200", "--play", "0"});
  CHECK_THAT(text.out, contains("could have come the other way round"));
}

TEST_CASE("races are asked of nodes and events that there are", "[race]") {
  workshop shop;
  REQUIRE(shop.train().code == 0);
  auto bad = [&](const std::vector<std::string>& more) {
    std::vector<std::string> arguments{"race", "out/run.caps"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    auto got = shop.caps(arguments);
    CHECK(got.code == 2);
    return got.err;
  };
  CHECK_THAT(bad({"--node", "3"}), contains("has nodes 0 to 2"));
  CHECK_THAT(bad({"--node", "0", "--at", "1000000"}), contains("has events"));
}

} // namespace race_test
