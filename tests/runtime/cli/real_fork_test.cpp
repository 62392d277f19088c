// Forks of runs on the real clock, which go on on the virtual one. The program
// itself is run.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"
#include "tests/support/files.hpp"

#include <nlohmann/json.hpp>

#include <csignal>
#include <map>
#include <string>
#include <vector>

namespace real_fork_test {

using namespace caps::test;

namespace {

nlohmann::json answer_of(const process_result& got) {
  INFO(got.err);
  REQUIRE(got.code == 0);
  return nlohmann::json::parse(got.out);
}

int64_t events_in(const workshop& shop, const std::string& recording) {
  return answer_of(shop.caps({"verify", recording, "--json"}))["events"];
}

process_result fork(const workshop& shop, const std::string& recording,
                    int64_t at, const std::string& out,
                    const std::vector<std::string>& more = {}) {
  std::vector<std::string> arguments{
    "fork", recording, "--at", std::to_string(at), "--out", out, "--quiet"};
  arguments.insert(arguments.end(), more.begin(), more.end());
  return shop.caps(arguments);
}

/// How many events two recordings begin with that are the same.
int64_t equal_events(const workshop& shop, const std::string& one,
                     const std::string& other) {
  return answer_of(shop.caps({"diff", one, other, "--json"}))["equal_events"];
}

void check_replays(const workshop& shop, const std::string& recording) {
  auto got = shop.caps({"replay", recording, "--verify"});
  INFO(got.out << got.err);
  CHECK(got.code == 0);
  CHECK_THAT(got.out, contains("all as recorded"));
}

std::map<std::string, std::string> weights_in(const std::filesystem::path& x) {
  std::map<std::string, std::string> result;
  for (const auto& y : std::filesystem::directory_iterator{x})
    if (y.path().extension() == ".safetensors")
      result[y.path().filename().string()] = read_text(y.path());
  return result;
}

nlohmann::json summary_in(const std::filesystem::path& x) {
  return nlohmann::json::parse(read_text(x / "summary.json"));
}

} // namespace

TEST_CASE("a run on the real clock goes on on the virtual one", "[real_fork]") {
  using setting = std::pair<std::vector<std::string>, const char*>;
  auto [settings, processes] = GENERATE(
    setting{{"protocol.name=dsgd", "clock.kind=real"}, "1"},
    setting{{"protocol.name=pdmm_sgd"}, "3"},
    setting{{"protocol.name=gossip_sgd", "communication.mode=overlap"}, "3"},
    setting{{"protocol.name=gossip_sgd", "communication.mode=async"}, "3"},
    setting{{"protocol.name=async_sgd", "protocol.servers=2"}, "2"},
    setting{{"protocol.name=admm_sgd", "link.drop=0.1", "link.latency=2ms",
             "communication.timeout=50ms", "clock.kind=real"},
            "1"});
  CAPTURE(settings, processes);
  workshop shop;
  std::vector<std::string> run{"--processes", processes, "--set",
                               "training.epochs=6"};
  for (const auto& x : settings)
    run.insert(run.end(), {"--set", x});
  auto real = shop.train(run);
  INFO(real.err);
  REQUIRE(real.code == 0);
  auto at = events_in(shop, "out/run.caps") / 2;
  auto got = fork(shop, "out/run.caps", at, "one");
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK(equal_events(shop, "out/run.caps", "one/run.caps") >= at);
  CHECK(summary_in(shop / "one")["steps"] == summary_in(shop / "out")["steps"]);
  check_replays(shop, "one/run.caps");
  // Where the clock decides, a run is the same each time.
  REQUIRE(fork(shop, "out/run.caps", at, "two", {"--threads", "2"}).code == 0);
  CHECK(weights_in(shop / "one") == weights_in(shop / "two"));
  // And can be forked in its turn: where it was told what happens, from its
  // start; where it was not, from a state.
  for (auto again : {at / 2, at + at / 2}) {
    INFO(again);
    got = fork(shop, "one/run.caps", again, "three",
               {"--force", "--set", "optimizer.lr=0.001"});
    INFO(got.err);
    REQUIRE(got.code == 0);
    CHECK(equal_events(shop, "one/run.caps", "three/run.caps") >= again);
    check_replays(shop, "three/run.caps");
  }
}

TEST_CASE("a link may be slower in the fork of a run on the real clock",
          "[real_fork]") {
  workshop shop;
  REQUIRE(shop.train({"--processes", "3", "--set", "training.epochs=6"}).code
          == 0);
  auto at = events_in(shop, "out/run.caps") / 2;
  REQUIRE(fork(shop, "out/run.caps", at, "usual").code == 0);
  auto got
    = fork(shop, "out/run.caps", at, "slow",
           {"--set", "edge=[{from=0, to=1, latency=\"200ms\", trace=\"\"}]"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  auto seconds = [&](const char* folder) {
    return summary_in(shop / folder)["virtual_seconds"].get<double>();
  };
  CHECK(seconds("slow") > seconds("usual") + 1);
}

TEST_CASE("forks of a run on the real clock end where it was stopped",
          "[real_fork]") {
  workshop shop;
  auto run = shop.start(
    {"--set", "clock.kind=real", "--set", "training.epochs=1000000"});
  REQUIRE(log_says(shop / "out", "epoch 2"));
  run->send_signal(SIGINT);
  REQUIRE(run->wait().code == 130);
  auto last = events_in(shop, "out/run.caps");
  auto got = fork(shop, "out/run.caps", last, "no");
  CHECK(got.code == 2);
  CHECK_THAT(got.err, contains("were told to stop in event"));
  CHECK_FALSE(std::filesystem::exists(shop / "no-times"));
}

} // namespace real_fork_test
