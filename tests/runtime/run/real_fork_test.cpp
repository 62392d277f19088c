// End-to-end tests of forking real-clock runs onto the virtual clock.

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

int64_t events_in(const cli_sandbox& sandbox, const std::string& recording) {
  return answer_of(
    sandbox.caps({"check-recording", recording, "--json"}))["events"];
}

process_result fork(const cli_sandbox& sandbox, const std::string& recording,
                    int64_t at, const std::string& out,
                    const std::vector<std::string>& more = {}) {
  std::vector<std::string> arguments{
    "fork", recording, "--at", std::to_string(at), "--out", out, "--quiet"};
  arguments.insert(arguments.end(), more.begin(), more.end());
  return sandbox.caps(arguments);
}

/// Returns the length of the common event prefix of two recordings.
int64_t equal_events(const cli_sandbox& sandbox, const std::string& one,
                     const std::string& other) {
  return answer_of(
    sandbox.caps({"diff", one, other, "--json"}))["equal_events"];
}

void check_replays(const cli_sandbox& sandbox, const std::string& recording) {
  auto got = sandbox.caps({"replay", recording, "--verify"});
  INFO(got.out << got.err);
  CHECK(got.code == 0);
  CHECK_THAT(got.out, contains("all as recorded"));
}

std::map<std::string, std::string> weights_in(const std::filesystem::path& x) {
  std::map<std::string, std::string> result;
  for (const auto& entry : std::filesystem::directory_iterator{x})
    if (entry.path().extension() == ".safetensors")
      result[entry.path().filename().string()] = read_text(entry.path());
  return result;
}

nlohmann::json summary_in(const std::filesystem::path& x) {
  return nlohmann::json::parse(read_text(x / "summary.json"));
}

} // namespace

TEST_CASE("the fork of a real-clock run continues on the virtual clock",
          "[real_fork]") {
  using setting = std::pair<std::vector<std::string>, const char*>;
  auto [settings, processes] = GENERATE_MATRIX(
    6, setting{{"protocol.name=dsgd", "clock.kind=real"}, "1"},
    setting{{"protocol.name=pdmm_sgd"}, "3"},
    setting{{"protocol.name=gossip_sgd", "communication.mode=overlap"}, "3"},
    setting{{"protocol.name=gossip_sgd", "communication.mode=async"}, "3"},
    setting{{"protocol.name=async_sgd", "protocol.servers=2"}, "2"},
    setting{{"protocol.name=admm_sgd", "link.message_loss=0.1",
             "link.latency=2ms", "communication.timeout=50ms",
             "clock.kind=real"},
            "1"});
  CAPTURE(settings, processes);
  cli_sandbox sandbox;
  std::vector<std::string> run{"--processes", processes, "--set",
                               "training.epochs=6"};
  for (const auto& x : settings)
    run.insert(run.end(), {"--set", x});
  auto real = sandbox.train(run);
  INFO(real.err);
  REQUIRE(real.code == 0);
  auto at = events_in(sandbox, "out/run.caps") / 2;
  auto got = fork(sandbox, "out/run.caps", at, "one");
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK(equal_events(sandbox, "out/run.caps", "one/run.caps") >= at);
  CHECK(summary_in(sandbox / "one")["steps"]
        == summary_in(sandbox / "out")["steps"]);
  check_replays(sandbox, "one/run.caps");
  // The continuation is deterministic.
  REQUIRE(fork(sandbox, "out/run.caps", at, "two", {"--threads", "2"}).code
          == 0);
  CHECK(weights_in(sandbox / "one") == weights_in(sandbox / "two"));
  // The fork can be forked again: from the start within the replayed prefix,
  // and from a run snapshot after it.
  for (auto again : {at / 2, at + at / 2}) {
    INFO(again);
    got = fork(sandbox, "one/run.caps", again, "three",
               {"--force", "--set", "optimizer.lr=0.001"});
    INFO(got.err);
    REQUIRE(got.code == 0);
    CHECK(equal_events(sandbox, "one/run.caps", "three/run.caps") >= again);
    check_replays(sandbox, "three/run.caps");
  }
}

TEST_CASE("the fork of a real-clock run can slow down a link", "[real_fork]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train({"--processes", "3", "--set", "training.epochs=6"}).code
          == 0);
  auto at = events_in(sandbox, "out/run.caps") / 2;
  auto got
    = fork(sandbox, "out/run.caps", at, "slow",
           {"--set", "edge=[{from=0, to=1, latency=\"200ms\", trace=\"\"}]"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  auto query = "print count(*) as messages, min(time - sent) as latency at "
               "source = 0 and destination = 1 and cause > "
               + std::to_string(at);
  auto edge = answer_of(sandbox.caps(
    {"replay", "slow/run.caps", "--json", "--command", query}))["rows"][0];
  REQUIRE(edge["messages"].get<int64_t>() > 0);
  CHECK(edge["latency"].get<int64_t>() >= 200'000'000);
  got = fork(sandbox, "out/run.caps", at, "no", {"--set", "link.latency=20ms"});
  CHECK_THAT(got.err, contains("or set trace = ") && !contains("--at start"));
}

TEST_CASE("a real-clock run cannot be forked after its stop event",
          "[real_fork]") {
  cli_sandbox sandbox;
  auto run = sandbox.start(
    {"--set", "clock.kind=real", "--set", "training.epochs=1000000"});
  REQUIRE(wait_for_log(sandbox / "out", "epoch 2"));
  run->send_signal(SIGINT);
  REQUIRE(run->wait().code == 130);
  auto last = events_in(sandbox, "out/run.caps");
  auto got = fork(sandbox, "out/run.caps", last, "no");
  CHECK(got.code == 2);
  CHECK_THAT(got.err, contains("was stopped at event"));
  CHECK_FALSE(std::filesystem::exists(sandbox / "no-times"));
}

} // namespace real_fork_test
