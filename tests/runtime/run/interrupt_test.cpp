// End-to-end tests of signals and process failures.

#include "tests/support/catch.hpp"

#include "models/io/safetensors.hpp"
#include "tests/runtime/support/program.hpp"
#include "tests/runtime/support/report.hpp"

#include <nlohmann/json.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <thread>

#include <sys/wait.h>

namespace interrupt_test {

using caps::test::children_of;
using caps::test::cli_sandbox;
using caps::test::complete_rows;
using caps::test::is_alive;
using caps::test::process;
using caps::test::wait_until;

namespace {

using namespace std::chrono_literals;

/// The documented time limit for shutdown.
constexpr auto shutdown_timeout = 10s;

/// The documented heartbeat timeout.
constexpr auto heartbeat_timeout = 10s;

/// A run that continues until it is stopped.
const std::string endless
  = caps::test::tiny_scenario + "[evaluation]\nevery = 5\n";
const std::vector<std::string> endless_settings{"--set",
                                                "training.epochs=1000000"};

/// Starts an endless run and waits for its first evaluation.
std::unique_ptr<process> start_endless(const cli_sandbox& sandbox,
                                       std::vector<std::string> more) {
  more.insert(more.end(), endless_settings.begin(), endless_settings.end());
  auto result = sandbox.start(more);
  auto measured = wait_until([&] {
    return !result->running()
           || complete_rows(sandbox / "out/metrics.csv") >= 3;
  });
  REQUIRE(measured);
  REQUIRE(result->running());
  return result;
}

bool all_exited(const std::vector<pid_t>& processes) {
  return std::ranges::none_of(processes, [](pid_t x) { return is_alive(x); });
}

/// Waits until all threads of a child process have stopped.
bool wait_for_suspension(pid_t child) {
  return wait_until([child] {
    siginfo_t change{};
    return waitid(P_PID, static_cast<id_t>(child), &change, WSTOPPED | WNOHANG)
             == 0
           && change.si_pid == child;
  });
}

int64_t steps_in(const cli_sandbox& sandbox, int node) {
  auto checkpoint = caps::read_safetensors(
    sandbox / "out" / fmt::format("{}.safetensors", node));
  CHECK(checkpoint.tensors.size() == 4); // weights and biases of two layers
  return std::stoll(checkpoint.metadata.at("step"));
}

} // namespace

TEST_CASE("an interrupted run saves its results", "[interrupt]") {
  auto more = GENERATE_MATRIX(2, std::vector<std::string>{},
                              std::vector<std::string>{"--clock", "real"},
                              std::vector<std::string>{"--processes", "3"});
  auto signal = GENERATE_MATRIX(2, SIGINT, SIGTERM, SIGHUP);
  cli_sandbox sandbox{endless};
  auto run = start_endless(sandbox, more);
  auto children = children_of(run->pid());
  CHECK(children.size() == (more.size() > 1 && more[1] == "3" ? 3 : 0));
  run->send_signal(signal);
  // Only a repeated SIGINT cuts the shutdown short.
  auto repeat_until_exit = [&] {
    run->send_signal(signal);
    return !run->running();
  };
  if (signal != SIGINT)
    CHECK(wait_until(repeat_until_exit, shutdown_timeout));
  auto got = run->wait(shutdown_timeout);
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 130);
  CHECK_THAT(got.err,
             Catch::Matches("note: `caps_runtime resume out` continues after "
                            "step [0-9]+\nerror: interrupted\n"));
  CHECK_THAT(got.out, contains("  node   steps  train loss"));
  for (auto child : children)
    CHECK_FALSE(is_alive(child));
  auto summary = summary_of(sandbox);
  CHECK(summary["exit_code"] == 130);
  CHECK(summary["error"] == "interrupted");
  REQUIRE(summary["nodes"].size() == 3);
  int64_t steps = 0;
  for (int node = 0; node < 3; ++node) {
    CHECK(summary["nodes"][static_cast<size_t>(node)]["step"]
          == steps_in(sandbox, node));
    steps += steps_in(sandbox, node);
  }
  CHECK(summary["steps"] == steps);
  CHECK(steps >= 3 * 25);
}

TEST_CASE("a run names the process that died", "[interrupt]") {
  cli_sandbox sandbox{endless};
  auto run = start_endless(
    sandbox, {"--processes", "3", "--set", "membership.elastic=false"});
  auto children = children_of(run->pid());
  REQUIRE(children.size() == 3);
  auto victim = static_cast<size_t>(GENERATE_MATRIX(3, 0, 1, 2));
  kill(children[victim], SIGKILL);
  auto got = run->wait(shutdown_timeout);
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 5);
  auto text = fmt::format("process {} (pid {}) was killed by signal 9; node {} "
                          "lost",
                          victim, children[victim], victim);
  CHECK_THAT(got.err, contains("error: " + text + "\n"));
  for (auto child : children)
    CHECK_FALSE(is_alive(child));
  auto summary = summary_of(sandbox);
  CHECK(summary["exit_code"] == 5);
  CHECK(summary["error"] == text);
  // The other nodes had time to report their weights.
  for (int node = 0; node < 3; ++node)
    if (static_cast<size_t>(node) != victim)
      CHECK(steps_in(sandbox, node) >= 25);
}

TEST_CASE("processes that die before the run starts are named too",
          "[interrupt]") {
  cli_sandbox sandbox{endless};
  auto more = endless_settings;
  more.insert(more.end(),
              {"--processes", "3", "--set", "membership.elastic=false"});
  auto run = sandbox.start(more);
  std::vector<pid_t> children;
  REQUIRE(wait_until([&] {
    children = children_of(run->pid());
    return children.size() == 3;
  }));
  kill(children[1], SIGKILL);
  auto got = run->wait(shutdown_timeout);
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 5);
  CHECK_THAT(got.err,
             contains(fmt::format("error: process 1 (pid {}) was killed by "
                                  "signal 9",
                                  children[1])));
  for (auto child : children)
    CHECK_FALSE(is_alive(child));
}

TEST_CASE("a suspended process fails the run", "[interrupt]") {
  cli_sandbox sandbox{endless};
  auto run = start_endless(
    sandbox, {"--processes", "3", "--set", "membership.elastic=false"});
  auto children = children_of(run->pid());
  REQUIRE(children.size() == 3);
  kill(children[1], SIGSTOP);
  auto got = run->wait(heartbeat_timeout + shutdown_timeout);
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 5);
  // The silence is measured, and a late check adds up to one second.
  auto seconds = got.err.find("heartbeat for 11 s") != got.err.npos ? 11 : 10;
  auto text
    = fmt::format("process 1 (pid {}) sent no heartbeat for {} s; node 1 lost",
                  children[1], seconds);
  CHECK_THAT(got.err, contains("error: " + text + "\n"));
  for (auto child : children)
    CHECK_FALSE(is_alive(child));
  CHECK(summary_of(sandbox)["error"] == text);
  for (int node : {0, 2})
    CHECK(steps_in(sandbox, node) >= 25);
}

TEST_CASE("processes exit when their launcher is suspended",
          "[interrupt][long]") {
  cli_sandbox sandbox{endless};
  auto run = start_endless(sandbox, {"--processes", "3"});
  auto children = children_of(run->pid());
  REQUIRE(children.size() == 3);
  run->send_signal(SIGSTOP);
  CHECK(wait_until([&] { return all_exited(children); },
                   heartbeat_timeout + shutdown_timeout));
  run->send_signal(SIGCONT);
  auto got = run->wait(shutdown_timeout);
  CHECK(got.code == 5);
  CHECK_THAT(
    got.err,
    contains(
      "process 0: error: no heartbeat from the launching process for 10 s\n"));
}

TEST_CASE("Ctrl-Z suspends all processes, and they resume together",
          "[interrupt][long]") {
  cli_sandbox sandbox{endless};
  auto run = start_endless(sandbox, {"--processes", "3"});
  auto children = children_of(run->pid());
  REQUIRE(children.size() == 3);
  run->send_signal(SIGTSTP);
  REQUIRE(wait_for_suspension(run->pid()));
  auto then = complete_rows(sandbox / "out/metrics.csv");
  std::this_thread::sleep_for(heartbeat_timeout + 2s);
  CHECK(complete_rows(sandbox / "out/metrics.csv") == then);
  run->send_signal(SIGCONT);
  CHECK(wait_until(
    [&] { return complete_rows(sandbox / "out/metrics.csv") > then + 30; }));
  run->send_signal(SIGINT);
  auto got = run->wait(shutdown_timeout);
  CHECK(got.code == 130);
  CHECK_THAT(got.err, Catch::Matches("note: .*\nerror: interrupted\n"));
}

TEST_CASE("processes end when their launcher dies", "[interrupt]") {
  cli_sandbox sandbox{endless};
  auto run = start_endless(sandbox, {"--processes", "3"});
  auto children = children_of(run->pid());
  REQUIRE(children.size() == 3);
  run->send_signal(SIGKILL);
  CHECK(run->wait(shutdown_timeout).code == 128 + SIGKILL);
  CHECK(wait_until([&] { return all_exited(children); }, shutdown_timeout));
}

} // namespace interrupt_test
