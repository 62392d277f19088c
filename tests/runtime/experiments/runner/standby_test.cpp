// End-to-end tests of head failover.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <csignal>
#include <map>
#include <set>
#include <stdexcept>
#include <thread>
#include <utility>

namespace standby_test {

using namespace caps::test;

namespace {

constexpr auto taken_over = " has taken over as head of the run";

/// A three-process run that continues across failovers until it is interrupted.
class failover_run {
public:
  explicit failover_run(const std::vector<std::string>& settings = {}) {
    std::vector<std::string> more{"--processes", "3"};
    for (const auto& x : {"training.epochs=1000000", "membership.elastic=true",
                          "membership.standby=true"})
      more.insert(more.end(), {"--set", x});
    for (const auto& x : settings)
      more.insert(more.end(), {"--set", x});
    first_ = sandbox_.start(more);
    REQUIRE(wait_for_epochs(3));
    head_ = first_->pid();
    REQUIRE(wait_for_log(sandbox_ / "out", " stands by to take the place"));
    remember(children_of(head_));
  }

  ~failover_run() {
    for (auto pid : known_)
      kill(pid, SIGKILL);
  }

  failover_run(const failover_run&) = delete;
  failover_run& operator=(const failover_run&) = delete;

  pid_t head() const { return head_; }

  /// Returns the ID of the initial worker process `i`.
  pid_t process_of(size_t i) const { return *std::next(known_.begin(), i); }

  /// Waits until `more` additional epochs are evaluated.
  bool wait_for_epochs(size_t more) {
    auto before = rows().size();
    return wait_until([&] { return rows().size() >= before + 3 * more; });
  }

  /// Waits for the next head.
  void find_head(int times) {
    REQUIRE(wait_for_log(sandbox_ / "out", taken_over, times));
    auto log = read_text(sandbox_ / "out" / "log.txt");
    auto end = log.rfind(taken_over);
    head_ = std::stoi(log.substr(log.rfind(' ', end - 1)));
    known_.insert(head_);
    // The new head has a standby too.
    REQUIRE(wait_for_log(sandbox_ / "out", " stands by to take the place",
                         times + 1));
  }

  bool logged(const std::string& text) {
    return wait_for_log(sandbox_ / "out", text);
  }

  /// Interrupts the run and returns its summary once all processes have exited.
  nlohmann::json interrupt() {
    remember(children_of(head_));
    REQUIRE(kill(head_, SIGINT) == 0);
    REQUIRE(wait_until([&] {
      return std::ranges::none_of(known_, [](pid_t x) { return is_alive(x); });
    }));
    return nlohmann::json::parse(read_text(sandbox_ / "out" / "summary.json"));
  }

  std::vector<std::map<std::string, std::string>> rows() const {
    auto file = sandbox_ / "out" / "metrics.csv";
    if (!std::filesystem::exists(file))
      return {};
    // A new head rewrites the file, so a read may see a partial line.
    for (int i = 0; i < 100; ++i)
      try {
        return read_csv(file).rows;
      } catch (const std::out_of_range&) {
        std::this_thread::sleep_for(std::chrono::milliseconds{5});
      }
    FAIL("metrics.csv has a partial line");
    return {};
  }

  /// Checks that no node skips an epoch and that the recording replays.
  void check_results(size_t nodes) {
    std::map<std::string, std::set<int64_t>> epochs;
    for (auto& row : rows())
      CHECK(epochs[row["node"]].insert(std::stoll(row["epoch"])).second);
    CHECK(epochs.size() == nodes);
    for (const auto& [node, all] : epochs) {
      INFO("node " << node);
      CHECK(*all.rbegin() == std::ssize(all));
    }
    auto again = sandbox_.caps({"replay", "out/run.caps", "--verify"});
    INFO(again.out << again.err);
    CHECK(again.code == 0);
    CHECK_THAT(again.out, contains("all as recorded"));
  }

private:
  void remember(const std::vector<pid_t>& more) {
    known_.insert(more.begin(), more.end());
  }

  cli_sandbox sandbox_;
  std::unique_ptr<process> first_;
  pid_t head_ = -1;
  /// All processes except the first head.
  std::set<pid_t> known_;
};

} // namespace

TEST_CASE("a run survives two consecutive head failures", "[standby]") {
  auto protocol = GENERATE("pdmm_sgd", "sync_sgd");
  INFO(protocol);
  failover_run run{{std::string{"protocol.name="} + protocol}};
  for (int times : {1, 2}) {
    REQUIRE(kill(run.head(), SIGKILL) == 0);
    run.find_head(times);
    REQUIRE(run.wait_for_epochs(50));
  }
  auto summary = run.interrupt();
  INFO(summary["error"] << summary["views"] << summary["lost_nodes"]);
  CHECK(summary["exit_code"] == 130);
  CHECK(summary["views"].size() == 2);
  CHECK(summary["lost_nodes"].empty());
  run.check_results(protocol == std::string{"sync_sgd"} ? 4 : 3);
}

TEST_CASE("a run survives the simultaneous loss of the head and a process",
          "[standby]") {
  failover_run run;
  REQUIRE(kill(run.process_of(1), SIGKILL) == 0);
  REQUIRE(kill(run.head(), SIGKILL) == 0);
  run.find_head(1);
  REQUIRE(run.logged("node 1 begins in view"));
  auto summary = run.interrupt();
  CHECK(summary["exit_code"] == 130);
  auto views = summary["views"].dump();
  CHECK_THAT(views, contains("node 1 lost"));
  CHECK_THAT(views, contains("node 1 rejoining"));
}

TEST_CASE("a suspended head is replaced", "[standby]") {
  failover_run run{{"membership.failure_timeout=700ms"}};
  auto first = run.head();
  REQUIRE(kill(first, SIGSTOP) == 0);
  run.find_head(1);
  CHECK_FALSE(is_alive(first));
  REQUIRE(run.wait_for_epochs(5));
  CHECK(run.interrupt()["exit_code"] == 130);
  run.check_results(3);
}

TEST_CASE("unsupported standby settings are reported", "[standby]") {
  cli_sandbox sandbox;
  std::vector<std::string> standby{"--set", "membership.elastic=true", "--set",
                                   "membership.standby=true"};
  auto train = [&](std::vector<std::string> more) {
    more.insert(more.end(), standby.begin(), standby.end());
    return sandbox.train(more);
  };
  auto alone = train({"--set", "clock.kind=real"});
  CHECK(alone.code == 2);
  CHECK_THAT(alone.err, contains("membership.standby: there is one process"));
  auto faults
    = train({"--processes", "3", "--set",
             R"(fault=[{kind="restart", at="1s", duration="1s", node=0}])"});
  CHECK(faults.code == 2);
  CHECK_THAT(faults.err,
             contains("membership.standby: cannot be combined with [[fault]]"));
  auto virtual_clock = train({});
  CHECK(virtual_clock.code == 0);
  CHECK_THAT(virtual_clock.err, contains("membership.standby: has no effect"));
}

} // namespace standby_test
