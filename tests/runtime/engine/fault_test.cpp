// End-to-end tests of fault injection.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <nlohmann/json.hpp>

namespace fault_test {

using caps::test::cli_sandbox;
using caps::test::csv_without;
using caps::test::read_csv;
using caps::test::read_text;
using caps::test::tiny_scenario;

namespace {

const std::string timing = "[compute]\nstep_time = \"10ms\"\n";

const std::string crash_of_1
  = timing + "[[fault]]\nnode = 1\nkind = \"crash\"\nat = \"55ms\"\n";

} // namespace

TEST_CASE("peers continue after a node crashes", "[fault]") {
  cli_sandbox sandbox{tiny_scenario + crash_of_1};
  auto got = sandbox.train();
  CHECK(got.err == "");
  REQUIRE(got.code == 0);
  CHECK_THAT(read_text(sandbox / "out/log.txt"),
             contains("node 1 crashes at 55ms after 5 steps, injected by "
                      "[[fault]] (step 5, 0.055 s)"));
  // The crashed node has one evaluated epoch and no final weights.
  CHECK(std::filesystem::exists(sandbox / "out/0.safetensors"));
  CHECK_FALSE(std::filesystem::exists(sandbox / "out/1.safetensors"));
  auto metrics = read_csv(sandbox / "out/metrics.csv");
  std::string lines;
  for (const auto& row : metrics.rows)
    lines += row.at("node") + ":" + row.at("epoch") + " ";
  CHECK(lines == "0:1 1:1 2:1 0:2 1:2 2:2 ");
  CHECK(metrics.rows[4].at("step") == "5");
  CHECK(metrics.rows[4].at("test_acc") == "");
  // The neighbors stop waiting after max_missed timeouts.
  CHECK_THAT(read_text(sandbox / "out/log.txt"),
             contains("node 0 stops waiting for node 1"));
}

TEST_CASE("injected crashes are deterministic", "[fault]") {
  cli_sandbox sandbox{tiny_scenario + crash_of_1};
  REQUIRE(sandbox.train().code == 0);
  auto first = csv_without(sandbox / "out/metrics.csv", "wall_time")
               + read_text(sandbox / "out/0.safetensors");
  REQUIRE(sandbox.train({"--force", "--threads", "2"}).code == 0);
  CHECK(first
        == csv_without(sandbox / "out/metrics.csv", "wall_time")
             + read_text(sandbox / "out/0.safetensors"));
}

TEST_CASE("an epoch is reported when all live nodes have finished it",
          "[fault]") {
  cli_sandbox sandbox{tiny_scenario + crash_of_1};
  REQUIRE(sandbox.train({"--set", "training.epochs=4"}).code == 0);
  // Each epoch ends at a distinct event, and only the last at the final one.
  auto at = [&](const std::string& command) {
    auto got = sandbox.caps(
      {"replay", "out/run.caps", "--json", "--command", command});
    REQUIRE(got.code == 0);
    return nlohmann::json::parse(got.out);
  };
  auto end = at("goto end")["position"].get<int64_t>();
  int64_t before = 0;
  for (auto epoch : {"1", "2", "3", "4"}) {
    auto place = at(std::string{"goto epoch "} + epoch)["position"];
    auto now = place.get<int64_t>();
    CHECK(now > before);
    CHECK((now == end) == (std::string{epoch} == "4"));
    before = now;
  }
  // The crash is recorded as an event at the scheduled time.
  auto crash = at("until kind = 'crash'")["event"];
  CHECK(crash["destination"] == 1);
  CHECK(crash["time"] == 55'000'000);
  CHECK(crash["node_step"] == 5);
  CHECK(at("when 1 died")["event"] == crash);
  CHECK(at("when 0 died")["event"].is_null());
  CHECK(at("when 0 died")["time"].is_null());
  // Rounds complete without the crashed node.
  CHECK(at("goto round 20")["position"] == end);
}

TEST_CASE("a metrics-only recording includes node failures", "[fault]") {
  cli_sandbox sandbox{tiny_scenario + crash_of_1};
  REQUIRE(sandbox.train({"--record", "metrics"}).code == 0);
  auto got = sandbox.caps({"replay", "out/run.caps", "--command", "when 1 died",
                           "--command", "when 0 died"});
  CHECK(
    got.out
    == "at 55ms: node 1 crashes at 55ms after 5 steps, injected by [[fault]]\n"
       "no failure of node 0 is recorded\n");
}

TEST_CASE("a run fails if all nodes crash", "[fault]") {
  cli_sandbox sandbox{tiny_scenario + crash_of_1
                      + "[[fault]]\nnode = 0\nat = \"15ms\"\n"
                        "[[fault]]\nnode = 2\nat = \"25ms\"\n"};
  auto got = sandbox.train();
  CHECK(got.err == "error: no node is left: all have crashed\n");
  CHECK(got.code == 5);
}

TEST_CASE("workers notice that their server has crashed", "[fault]") {
  cli_sandbox sandbox{tiny_scenario + timing
                      + "[protocol]\nname = \"async_sgd\"\n"
                        "[[fault]]\nnode = 3\nat = \"55ms\"\n"};
  auto got = sandbox.train();
  CHECK_THAT(got.err, contains("worker 0 timed out after 40.000 s waiting for "
                               "parameters from server 3"));
  CHECK(got.code == 5);
  // The debugger also finds failures that were not injected.
  auto death
    = sandbox.caps({"replay", "out/run.caps", "--command", "when 0 died"});
  CHECK_THAT(
    death.out,
    contains(
      "timer at node 0, after 5 steps\n  worker 0 timed out after 40.000 s"));
}

TEST_CASE("a fault on an unknown node is rejected", "[fault]") {
  cli_sandbox sandbox{tiny_scenario + "[[fault]]\nnode = 3\nat = \"1s\"\n"};
  auto got = sandbox.train();
  CHECK(got.err
        == "error: scenario.toml:17:8: fault.node: there is no node 3, nodes "
           "are 0 to 2\n");
  CHECK(got.code == 2);
}

} // namespace fault_test
