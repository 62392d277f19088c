// Tests `report` on incomplete runs and invalid input.

#include "tests/support/catch.hpp"

#include "runtime/reporting/report/run_summary.hpp"
#include "tests/runtime/support/report.hpp"

#include <csignal>

namespace report_command_test {

using caps::test::check_self_contained;
using caps::test::cli_sandbox;
using caps::test::read_text;
using caps::test::report;
using caps::test::reported_scenario;
using caps::test::write_text;

TEST_CASE("report overwrites files only with --force", "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto first = sandbox.caps({"report", "out"});
  CHECK(first.err == "");
  CHECK(first.code == 0);
  CHECK_THAT(first.out, starts_with("out/report.html: 1 run, "));
  auto second = sandbox.caps({"report", "out"});
  CHECK(second.code == 2);
  CHECK(second.err
        == "error: --out out/report.html: already exists; choose another path, "
           "or overwrite it with --force\n");
  write_text(sandbox / "mine.svg", "mine");
  std::filesystem::create_directory(sandbox / "charts");
  write_text(sandbox / "charts" / "graph.svg", "mine");
  auto third = sandbox.caps({"report", "out", "--out", "x.html", "--charts",
                             "charts", "--classify", "none"});
  CHECK(third.code == 2);
  CHECK_THAT(third.err, contains("charts/graph.svg: already exists"));
  CHECK_FALSE(std::filesystem::exists(sandbox / "x.html"));
  CHECK(read_text(sandbox / "charts" / "graph.svg") == "mine");
  CHECK(sandbox.caps({"report", "out", "--out", "charts"}).code == 2);
  // The report is a result of the run, so --force removes it with the others.
  CHECK_THAT(read_text(sandbox / "out" / "files.txt"),
             contains("report.html\n"));
  REQUIRE(sandbox.train({"--force"}).code == 0);
  CHECK_FALSE(std::filesystem::exists(sandbox / "out" / "report.html"));
}

TEST_CASE("report rejects missing and corrupt runs", "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  CHECK(sandbox.caps({"report"}).code == 2);
  auto none = sandbox.caps({"report", "nowhere"});
  CHECK(none.code == 3);
  std::filesystem::create_directory(sandbox / "empty");
  auto empty = sandbox.caps({"report", "empty"});
  CHECK(empty.code == 3);
  CHECK(empty.err
        == "error: empty: not a run directory: scenario.toml is missing\n");
  REQUIRE(sandbox.train().code == 0);
  auto metrics = read_text(sandbox / "out" / "metrics.csv");
  write_text(sandbox / "out" / "metrics.csv",
             metrics.substr(0, metrics.size() - 40) + "\n");
  auto cut = sandbox.caps({"report", "out"});
  CHECK(cut.code == 3);
  CHECK_THAT(cut.err, starts_with("error: out/metrics.csv:7: malformed CSV: "));
  write_text(sandbox / "out" / "metrics.csv", metrics);
  write_text(sandbox / "out" / "summary.json", "{\"exit_code\": ");
  auto half = sandbox.caps({"report", "out"});
  CHECK(half.code == 3);
  CHECK_THAT(half.err, starts_with("error: out/summary.json: corrupt file: "));
  CHECK_FALSE(std::filesystem::exists(sandbox / "out" / "report.html"));
}

TEST_CASE("a corrupt recording removes only its statistics from the report",
          "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto whole = read_text(sandbox / "out" / "run.caps");
  auto corruption = GENERATE(as<std::string>{}, "half", "no recording", "");
  write_text(sandbox / "out" / "run.caps", corruption == "half"
                                             ? whole.substr(0, whole.size() / 2)
                                             : corruption);
  auto alone = sandbox.caps({"report", "out/run.caps"});
  CHECK(alone.code == 3);
  CHECK_THAT(alone.err, starts_with("error: out/run.caps"));
  CHECK_FALSE(std::filesystem::exists(sandbox / "out" / "report.html"));
  auto run = report(sandbox, {"out"})["runs"][0];
  REQUIRE(run["remarks"].size() == 1);
  CHECK_THAT(run["remarks"][0].get<std::string>(),
             starts_with("Statistics from the recording are unavailable: "));
  CHECK(run["classification"].size() == 4);
  check_self_contained(read_text(sandbox / "out" / "report.html"));
}

TEST_CASE("a run without metrics has a report", "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto metrics = read_text(sandbox / "out" / "metrics.csv");
  auto header = metrics.substr(0, metrics.find('\n') + 1);
  // A run that is killed during a write leaves a partial line.
  auto half = GENERATE(as<std::string>{}, "", "0,1,5,0.");
  write_text(sandbox / "out" / "metrics.csv", header + half);
  for (auto name : {"summary.json", "run.caps", "edges.csv", "protocol.csv"})
    std::filesystem::remove(sandbox / "out" / name);
  for (auto node : {"0", "1", "2"})
    std::filesystem::remove(sandbox / "out"
                            / (node + std::string{".safetensors"}));
  auto run = report(sandbox, {"out"})["runs"][0];
  CHECK(run["epochs"] == 0);
  CHECK(run["mean_test_acc"].is_null());
  CHECK(run["classification"].empty());
  REQUIRE(run["remarks"].size() == 1);
  CHECK_THAT(run["remarks"][0].get<std::string>(),
             contains("the run saved no final parameters"));
  auto page = read_text(sandbox / "out" / "report.html");
  check_self_contained(page);
  CHECK_THAT(page, contains(">Graph: ring of 3 nodes</text>"));
}

TEST_CASE("the report flags an incomplete run", "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  auto endless = sandbox.start({"--set", "training.epochs=1000000"});
  REQUIRE(caps::test::wait_for_log(sandbox / "out", "finished epoch 2", 3));
  endless->send_signal(SIGINT);
  REQUIRE(endless->wait().code == 130);
  auto got = sandbox.caps({"report", "out"});
  CHECK(got.code == 0);
  CHECK(got.err == "warning: out: the run ended with code 130: interrupted\n");
  CHECK_THAT(read_text(sandbox / "out" / "report.html"),
             contains("<p class=\"problem\"><b>small</b> is incomplete: the "
                      "run ended with code 130: interrupted."));
  // Emulate a killed run.
  std::filesystem::remove(sandbox / "out" / "summary.json");
  auto run = report(sandbox, {"out"})["runs"][0];
  CHECK(run["problem"]
        == "the run is in progress or was killed: summary.json is missing");
  CHECK(run["mean_test_acc"].is_number());
}

TEST_CASE("a summary without a status is degraded if it lists lost nodes",
          "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  CHECK_FALSE(caps::read_run_summary(sandbox / ".").has_value());
  auto lost = GENERATE(as<std::string>{}, "[]", R"([{"node": 1}])");
  write_text(sandbox / "summary.json",
             R"({"exit_code": 0, "error": null, "wall_seconds": 2, "steps": 7,
                 "mean_test_acc": null, "lost_nodes": )"
               + lost + "}");
  auto summary = caps::read_run_summary(sandbox / ".").value();
  CHECK(summary.end.degraded == (lost != "[]"));
  CHECK(summary.number("steps").value() == 7);
  CHECK_FALSE(summary.number("mean_test_acc").has_value());
}

TEST_CASE("run names are escaped in reports", "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox
            .train({"--set", "name=\"<script>alert('&')</script>\\u001b]0;x\"",
                    "--set", "training.epochs=1"})
            .code
          == 0);
  report(sandbox, {"out", "--charts", "charts"});
  auto page = read_text(sandbox / "out" / "report.html");
  check_self_contained(page);
  CHECK_THAT(page, contains("<h1>&lt;script&gt;alert(&#39;&amp;&#39;)"));
}

TEST_CASE("a report lists the sections omitted for a missing dataset",
          "[report_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto scenario = read_text(sandbox / "out" / "scenario.toml");
  auto place = scenario.find("path = \"\"");
  REQUIRE(place != std::string::npos);
  scenario.replace(place, 9, "path = \"nowhere\"");
  write_text(sandbox / "out" / "scenario.toml", scenario);
  auto got = report(sandbox, {"out"})["runs"][0];
  CHECK(got["classification"].empty());
  REQUIRE(got["remarks"].size() == 1);
  CHECK_THAT(got["remarks"][0].get<std::string>(), contains("nowhere"));
  auto page = read_text(sandbox / "out" / "report.html");
  CHECK_THAT(page, contains("Mixing weights and classification metrics"));
  CHECK_THAT(page, contains(">Graph: ring of 3 nodes</text>"));
  auto plain = sandbox.caps({"report", "out", "--force"});
  CHECK(plain.code == 0);
  CHECK_THAT(plain.err,
             starts_with("warning: out: Mixing weights and classification"));
}

} // namespace report_command_test
