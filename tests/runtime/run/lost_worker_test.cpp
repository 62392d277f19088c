// End-to-end tests of parameter servers that lose a worker.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"
#include "tests/runtime/support/report.hpp"

#include <nlohmann/json.hpp>

#include <csignal>

namespace lost_worker_test {

using caps::test::children_of;
using caps::test::cli_sandbox;
using caps::test::process_result;
using caps::test::read_text;
using caps::test::wait_for_log;

namespace {

/// Starts three workers and a server in separate processes with fixed
/// membership, signals the first worker, and waits for the run to end.
process_result lose_a_worker(const cli_sandbox& sandbox,
                             const std::vector<std::string>& settings,
                             int signal = SIGKILL) {
  std::vector<std::string> more{"--processes", "4",
                                "--set",       "training.epochs=600",
                                "--set",       "membership.elastic=false"};
  // The first worker needs at least 15 s, so the signal arrives while it
  // trains.
  more.insert(more.end(), {"--set", "node=[{id=0, delay='5ms'}]"});
  for (const auto& x : settings)
    more.insert(more.end(), {"--set", x});
  auto run = sandbox.start(more);
  REQUIRE(wait_for_log(sandbox / "out", "all nodes start"));
  auto processes = children_of(run->pid());
  REQUIRE(processes.size() == 4);
  REQUIRE(kill(processes.front(), signal) == 0);
  return run->wait();
}

} // namespace

TEST_CASE("sync_sgd ends with an error that names a dead worker",
          "[lost_worker]") {
  cli_sandbox sandbox;
  auto got = lose_a_worker(sandbox, {"protocol.name=sync_sgd"});
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 5);
  CHECK_THAT(got.err, contains("error: server 3 cannot continue at version"));
  CHECK_THAT(got.err, contains("without worker 0"));
  CHECK_THAT(got.err, contains("was killed by signal 9"));
  CHECK_THAT(got.err, contains("protocol.min_workers is 3"));
  CHECK(summary_of(sandbox)["exit_code"] == 5);
}

TEST_CASE("servers continue without a dead worker if min_workers allows",
          "[lost_worker]") {
  auto settings
    = GENERATE_MATRIX(3,
                      std::vector<std::string>{"protocol.name=sync_sgd",
                                               "protocol.min_workers=2"},
                      std::vector<std::string>{"protocol.name=async_sgd"},
                      std::vector<std::string>{"protocol.name=async_sgd",
                                               "protocol.max_staleness=3"});
  cli_sandbox sandbox;
  auto got = lose_a_worker(sandbox, settings);
  INFO(got.err);
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 0);
  CHECK_THAT(read_text(sandbox / "out" / "log.txt"),
             contains("server 3 continues without worker 0"));
  // The two remaining workers completed all their steps, 5 per epoch.
  auto summary = summary_of(sandbox);
  CHECK(summary["steps"] >= 2 * 3000);
  CHECK(summary["steps"] < 3 * 3000);
  CHECK(std::filesystem::exists(sandbox / "out" / "3.safetensors"));
  // The summary lists the lost worker.
  REQUIRE(summary["lost_nodes"].size() == 1);
  const auto& lost = summary["lost_nodes"][0];
  CHECK(lost["node"] == 0);
  CHECK(lost["virtual_seconds"] > 0);
  CHECK_THAT(lost["why"].get<std::string>(),
             contains("was killed by signal 9"));
  CHECK(summary["protocol_metrics"]["3"]["lost"]["0"] == 1);
}

TEST_CASE("servers continue without a suspended worker",
          "[lost_worker][long]") {
  cli_sandbox sandbox;
  auto got = lose_a_worker(sandbox, {"protocol.name=async_sgd"}, SIGSTOP);
  INFO(got.err);
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 0);
  auto summary = summary_of(sandbox);
  REQUIRE(summary["lost_nodes"].size() == 1);
  CHECK(summary["lost_nodes"][0]["node"] == 0);
  // The silence is measured, and a late check adds up to one second.
  CHECK_THAT(summary["lost_nodes"][0]["why"].get<std::string>(),
             contains("sent no heartbeat for 10 s")
               || contains("sent no heartbeat for 11 s"));
}

} // namespace lost_worker_test
