// End-to-end tests that reports match the output of runs on real data.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/report.hpp"
#include "tests/runtime/support/xml.hpp"

#include <fmt/format.h>

#include <map>

namespace report_test {

using caps::test::check_self_contained;
using caps::test::cli_sandbox;
using caps::test::parse_xml;
using caps::test::read_csv;
using caps::test::read_text;
using caps::test::report;
using caps::test::reported_scenario;
using caps::test::summary_of;

TEST_CASE("a report matches the run's output files", "[report]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto got
    = report(sandbox, {"out", "--tables", "tables", "--charts", "charts"});
  CHECK(got["report"] == "out/report.html");
  auto page = read_text(sandbox / "out" / "report.html");
  CHECK(got["bytes"] == page.size());
  auto summary = summary_of(sandbox);
  const auto& run = got["runs"][0];
  for (auto key : {"mean_test_acc", "worst_test_acc", "mean_model_test_acc",
                   "consensus_distance", "bytes_sent", "virtual_seconds"})
    CHECK(run[key] == summary[key]);
  CHECK(run["problem"].is_null());
  CHECK(run["remarks"].empty());
  CHECK_THAT(
    page, contains(fmt::format("{:.2f} %</b>",
                               100 * summary["mean_test_acc"].get<double>())));
  CHECK_THAT(page, contains(summary["version"].get<std::string>()));
  // With zero latency and equal speeds, nodes never wait.
  auto waiting = read_text(sandbox / "charts" / "waiting.svg");
  for (auto who : {"node 0", "node 2", "mean of all nodes"})
    CHECK_THAT(waiting, contains(std::string{who} + ": 0 at the end"));
  // The values equal the last rows of metrics.csv exactly.
  auto metrics = read_csv(sandbox / "out" / "metrics.csv").rows;
  auto nodes = read_csv(sandbox / "tables" / "nodes.csv").rows;
  REQUIRE(nodes.size() == 3);
  for (size_t i = 0; i < 3; ++i) {
    auto& last = metrics[3 + i];
    CHECK(nodes[i]["node"] == "node " + last["node"]);
    CHECK(nodes[i]["steps"] == last["step"]);
    for (auto key : {"train_loss", "test_loss", "test_acc", "train_acc",
                     "bytes_sent", "lr"})
      CHECK(nodes[i][key] == last[key]);
  }
  auto edges = read_csv(sandbox / "tables" / "edges.csv").rows;
  auto measured = read_csv(sandbox / "out" / "edges.csv").rows;
  REQUIRE(edges.size() == 6);
  for (size_t i = 0; i < 6; ++i) {
    CHECK(std::stod(edges[i]["weight"]) == Approx(1. / 3));
    for (auto key : {"from", "to", "distance", "bytes_sent", "missed"})
      CHECK(edges[i][key] == measured[6 + i][key]);
  }
}

TEST_CASE("a report is a single self-contained file", "[report]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train({"--set", "evaluation.rounds=1"}).code == 0);
  report(sandbox, {"out"});
  auto page = read_text(sandbox / "out" / "report.html");
  check_self_contained(page);
  for (auto part :
       {">Test accuracy</text>", ">Test accuracy by time</text>",
        ">Training loss</text>", ">Consensus distance</text>",
        ">Consensus distance by round</text>", ">Learning rate</text>",
        ">Cumulative bytes sent per node</text>", ">mean of all nodes</text>",
        ">Graph: ring of 3 nodes</text>", "every edge has weight 0.3333",
        "spectral gap 1", "samples_per_node = 160",
        "caps_runtime --scenario out/scenario.toml --out out-again",
        "caps_runtime replay --verify out/run.caps"})
    CHECK_THAT(page, contains(part));
}

TEST_CASE("reports are deterministic", "[report]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  report(sandbox, {"out", "--threads", "1"});
  auto first = read_text(sandbox / "out" / "report.html");
  report(sandbox, {"out", "--threads", "2"});
  CHECK(read_text(sandbox / "out" / "report.html") == first);
}

TEST_CASE("a recording alone gives the same report", "[report]") {
  cli_sandbox sandbox{reported_scenario};
  auto more = GENERATE(as<std::string>{}, "protocol.name=dsgd",
                       "protocol.name=async_sgd");
  REQUIRE(sandbox.train({"--set", more}).code == 0);
  auto whole = report(sandbox, {"out", "--tables", "whole"})["runs"][0];
  std::filesystem::copy(sandbox / "out" / "run.caps", sandbox / "alone.caps");
  auto got = report(sandbox, {"alone.caps", "--tables", "alone"});
  CHECK(got["report"] == "report.html");
  auto alone = got["runs"][0];
  whole.erase("source");
  alone.erase("source");
  CHECK(alone == whole);
  for (auto name : {"nodes.csv", "edges.csv", "confusion.csv"})
    CHECK(read_text(sandbox / "alone" / name)
          == read_text(sandbox / "whole" / name));
  check_self_contained(read_text(sandbox / "report.html"));
}

TEST_CASE("a report shows gradient staleness", "[report]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox
            .train({"--set", "protocol.name=async_sgd", "--set",
                    "compute.step_time_std=4ms", "--set", "link.latency=3ms"})
            .code
          == 0);
  report(sandbox, {"out", "--charts", "charts"});
  auto page = read_text(sandbox / "out" / "report.html");
  check_self_contained(page);
  for (auto part :
       {">Staleness of received messages</text>", ">Staleness by time</text>",
        ">Cumulative waiting time</text>",
        ">Graph: 3 workers, 1 parameter server</text>", ">worker 0</text>",
        ">server 3</td>"})
    CHECK_THAT(page, contains(part));
  // The bars are the server's normalized staleness histogram.
  auto counts = summary_of(sandbox)["protocol_metrics"]["3"]["staleness"];
  std::map<std::string, double> share;
  double sum = 0;
  for (const auto& [worker, histogram] : counts.items())
    for (const auto& [at, count] : histogram.items()) {
      share[at] += count.get<double>();
      sum += count.get<double>();
    }
  auto bars = read_text(sandbox / "charts" / "staleness.svg");
  REQUIRE(share.size() > 1);
  for (const auto& [at, count] : share) {
    auto begin = bars.find("<title>" + at + ": ");
    REQUIRE(begin != std::string::npos);
    begin += 9 + at.size();
    CHECK(std::stod(bars.substr(begin)) == Approx(count / sum));
  }
}

TEST_CASE("a report overlays several runs", "[report]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  for (auto seed : {"2", "3"})
    REQUIRE(sandbox
              .caps({"--scenario", "scenario.toml", "--seed", seed, "--set",
                     "optimizer.lr=0.05", "--quiet", "--out", seed})
              .code
            == 0);
  auto got = report(sandbox, {"out", "2", "3/run.caps", "--charts", "charts",
                              "--tables", "tables", "--classify", "mean"});
  CHECK(got["report"] == "report.html");
  REQUIRE(got["runs"].size() == 3);
  auto page = read_text(sandbox / "report.html");
  check_self_contained(page);
  auto rows = read_csv(sandbox / "tables" / "final.csv").rows;
  REQUIRE(rows.size() == 3);
  for (size_t i = 0; i < 3; ++i) {
    auto summary = summary_of(sandbox, i == 0 ? "out" : std::to_string(i + 1));
    CHECK(std::stod(rows[i]["mean_test_acc"])
          == summary["mean_test_acc"].get<double>());
    CHECK(std::stod(rows[i]["bytes_sent"])
          == summary["bytes_sent"].get<double>());
    CHECK(rows[i]["seed"] == std::to_string(i + 1));
  }
  for (auto part : {">small (out)</text>", ">small (3/run.caps)</text>",
                    ">Test accuracy by total bytes sent</text>",
                    "<td>optimizer.lr</td><td>0.02</td><td>0.05</td>"
                    "<td>0.05</td>"})
    CHECK_THAT(page, contains(part));
  for (auto name : {"test_accuracy.svg", "run1_test_accuracy.svg",
                    "run3_graph.svg", "run2_confusion_mean.svg"})
    CHECK(parse_xml(read_text(sandbox / "charts" / name)).size() > 10);
  for (auto name :
       {"run1_nodes.md", "run2_classification_mean.tex", "differences.csv"})
    CHECK(read_text(sandbox / "tables" / name) != "");
}

} // namespace report_test
