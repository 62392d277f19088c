// End-to-end tests of restarting lost node processes.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

namespace process_restart_test {

using namespace caps::test;
using namespace std::chrono_literals;

namespace {

/// A multi-process run that continues until it is interrupted.
class endless_run {
public:
  explicit endless_run(std::vector<std::string> settings,
                       const std::string& processes = "3") {
    settings.insert(settings.end(),
                    {"training.epochs=1000000", "membership.elastic=true"});
    std::vector<std::string> more{"--processes", processes};
    for (const auto& x : settings)
      more.insert(more.end(), {"--set", x});
    run_ = sandbox_.start(more);
    REQUIRE(logged("all nodes start"));
  }

  /// Waits for a line of the log.
  bool logged(const std::string& text, int times = 1) {
    return wait_for_log(sandbox_ / "out", text, times);
  }

  /// Returns the node process IDs in node order; the server's is last.
  std::vector<pid_t> processes() const { return children_of(run_->pid()); }

  process_result interrupt() {
    REQUIRE(kill(run_->pid(), SIGINT) == 0);
    return run_->wait();
  }

  /// Suspends the head meanwhile, so that it cannot restart a node process
  /// early.
  void kill_node_processes() {
    run_->send_signal(SIGSTOP);
    for (auto pid : processes())
      REQUIRE(kill(pid, SIGKILL) == 0);
    run_->send_signal(SIGCONT);
  }

  process_result wait() { return run_->wait(); }

  nlohmann::json summary() const {
    return nlohmann::json::parse(read_text(sandbox_ / "out" / "summary.json"));
  }

  csv_table table(const std::string& name) const {
    return read_csv(sandbox_ / "out" / name);
  }

  /// Waits for a file in the output directory.
  bool wrote(const std::string& name) const {
    return wait_until(
      [&] { return std::filesystem::exists(sandbox_ / "out" / name); });
  }

  /// Returns the number of saved node state files.
  int64_t states() const {
    return std::ranges::count_if(
      std::filesystem::directory_iterator{sandbox_ / "out"}, [](const auto& x) {
        return x.path().filename().string().starts_with("state-");
      });
  }

  /// Checks that the recording verifies and replays.
  void check_recording() const {
    auto verified = sandbox_.caps({"check-recording", "out/run.caps"});
    INFO(verified.out << verified.err);
    CHECK(verified.code == 0);
    auto again = sandbox_.caps({"replay", "out/run.caps", "--verify"});
    INFO(again.out << again.err);
    CHECK(again.code == 0);
    CHECK_THAT(again.out, contains("all as recorded"));
  }

private:
  cli_sandbox sandbox_;
  std::unique_ptr<process> run_;
};

bool has_cause(const nlohmann::json& views, const std::string& cause) {
  return std::ranges::any_of(views, [&](const auto& x) {
    return x["cause"].template get<std::string>().find(cause)
           != std::string::npos;
  });
}

void check_rows(const endless_run& run) {
  std::set<std::pair<std::string, std::string>> seen;
  for (auto& row : run.table("metrics.csv").rows)
    CHECK(seen.insert({row["node"], row["epoch"]}).second);
  uint64_t bytes = 0;
  std::map<std::pair<std::string, std::string>, uint64_t> edges;
  for (auto& row : run.table("edges.csv").rows)
    edges[{row["from"], row["to"]}] = std::stoull(row["bytes_sent"]);
  for (const auto& [edge, sent] : edges)
    bytes += sent;
  CHECK(run.summary()["bytes_sent"] == bytes);
}

} // namespace

TEST_CASE("the nodes of a killed process rejoin", "[process_restart]") {
  // One protocol per family: averaging, primal-dual and push-sum. The
  // conformance suite covers churn for all protocols.
  auto protocol = GENERATE_MATRIX(3, "dsgd", "pdmm_sgd", "push_sum");
  INFO(protocol);
  endless_run run{{std::string{"protocol.name="} + protocol}};
  auto before = run.processes();
  REQUIRE(before.size() == 3);
  REQUIRE(kill(before.front(), SIGKILL) == 0);
  REQUIRE(run.logged("node 0 begins in view"));
  auto after = run.processes();
  CHECK(after.size() == before.size());
  CHECK(after != before);
  // Kill a second process, possibly before the first has made progress.
  REQUIRE(kill(before[1], SIGKILL) == 0);
  REQUIRE(run.logged("node 1 begins in view"));
  // Kill the first process again.
  for (auto pid : after)
    if (std::ranges::find(before, pid) == before.end())
      REQUIRE(kill(pid, SIGKILL) == 0);
  REQUIRE(run.logged("node 0 begins in view", 2));
  auto got = run.interrupt();
  INFO(got.err);
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 130);
  CHECK_THAT(got.err, contains("note: restarting process 0"));
  auto summary = run.summary();
  CHECK(has_cause(summary["views"], "was killed by signal 9: node"));
  CHECK(has_cause(summary["views"], "rejoining"));
  CHECK(summary["lost_nodes"].empty());
  check_rows(run);
  run.check_recording();
}

TEST_CASE("restarted nodes load their saved state", "[process_restart]") {
  endless_run run{{"protocol.name=dsgd", "membership.state_from=file"}};
  REQUIRE(run.logged("node 0 finished epoch"));
  // A node reports an epoch before it saves its state.
  REQUIRE(run.wrote("state-of-node-0.safetensors"));
  REQUIRE(kill(run.processes().front(), SIGKILL) == 0);
  REQUIRE(run.logged("with its own saved state"));
  auto got = run.interrupt();
  CHECK(got.code == 130);
  // The others may take any number of steps, even none, before it is back.
  auto summary = run.summary();
  const auto& views = summary["views"];
  auto missed = -summary["steps"].get<int64_t>();
  for (const auto& node : summary["nodes"])
    missed += node["step"].get<int64_t>();
  CHECK(has_cause(views, "rejoining"));
  CHECK(summary["attendance"]["missed_updates"] == missed);
  check_rows(run);
  CHECK(run.states() == 0);
}

TEST_CASE("a suspended process is replaced", "[process_restart]") {
  endless_run run{{"protocol.name=dsgd", "membership.failure_timeout=3s"}};
  auto stopped = run.processes().front();
  REQUIRE(kill(stopped, SIGSTOP) == 0);
  REQUIRE(run.logged("node 0 begins in view"));
  CHECK(kill(stopped, 0) != 0);
  auto got = run.interrupt();
  CHECK(got.code == 130);
  CHECK(has_cause(run.summary()["views"], "sent no heartbeat for"));
  run.check_recording();
}

TEST_CASE("fault injection works across processes", "[process_restart]") {
  auto fault
    = GENERATE(R"({kind="restart", at="200ms", duration="100ms", node=0})",
               R"({kind="join", at="200ms", node=0})");
  INFO(fault);
  endless_run run{{std::string{"fault=["} + fault + "]"}};
  REQUIRE(run.logged("node 0 begins in view"));
  // The node's process was never restarted.
  auto got = run.interrupt();
  CHECK(got.code == 130);
  CHECK_THAT(got.err, !contains("restarting "));
  CHECK(has_cause(run.summary()["views"], "node 0 is"));
  run.check_recording();
}

TEST_CASE("losing all processes fails the run", "[process_restart]") {
  endless_run run{{"protocol.name=dsgd"}};
  run.kill_node_processes();
  auto got = run.wait();
  CHECK_FALSE(got.timed_out);
  CHECK(got.code == 5);
  CHECK_THAT(got.err,
             contains("no node is left that holds the training state"));
}

TEST_CASE("workers and their server rejoin", "[process_restart]") {
  auto protocol = GENERATE_MATRIX(2, "async_sgd", "sync_sgd");
  INFO(protocol);
  endless_run run{
    {std::string{"protocol.name="} + protocol, "protocol.min_workers=1"}, "4"};
  auto processes = run.processes();
  REQUIRE(kill(processes.back(), SIGKILL) == 0);
  REQUIRE(run.logged("server 3 recovered version"));
  REQUIRE(kill(processes.front(), SIGKILL) == 0);
  REQUIRE(run.logged("node 0 begins in view"));
  auto got = run.interrupt();
  CHECK(got.code == 130);
  check_rows(run);
  run.check_recording();
}

TEST_CASE("a deadline that is too short for processes is rejected",
          "[process_restart]") {
  cli_sandbox sandbox;
  auto got
    = sandbox.train({"--processes", "3", "--set", "membership.elastic=true",
                     "--set", "membership.failure_timeout=10ms"});
  CHECK(got.code == 2);
  CHECK_THAT(got.err, contains("membership.failure_timeout"));
  CHECK_THAT(got.err, contains("at least 500ms"));
}

} // namespace process_restart_test
