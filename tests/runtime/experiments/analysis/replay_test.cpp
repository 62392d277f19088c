// End-to-end tests of the replay debugger.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <nlohmann/json.hpp>

#include <sstream>

namespace replay_test {

using caps::test::cli_sandbox;
using json = nlohmann::json;

namespace {

/// Runs debugger commands on out/run.caps and returns their JSON results.
std::vector<json> answers(const cli_sandbox& sandbox,
                          const std::vector<std::string>& commands) {
  std::vector<std::string> arguments{"replay", "out/run.caps", "--json"};
  for (const auto& command : commands) {
    arguments.emplace_back("--command");
    arguments.push_back(command);
  }
  auto got = sandbox.caps(arguments);
  INFO(got.err);
  REQUIRE(got.code == 0);
  std::vector<json> result;
  std::istringstream lines{got.out};
  for (std::string line; std::getline(lines, line);)
    result.push_back(json::parse(line));
  REQUIRE(result.size() == commands.size());
  return result;
}

} // namespace

TEST_CASE("the debugger navigates a recorded run", "[replay]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  auto got = answers(sandbox, {"goto round 3", "nodes", "until test_loss > 0",
                               "goto end", "where", "why"});
  for (const auto& node : got[1]["nodes"])
    CHECK(node["step"] >= 3);
  CHECK(got[2]["found"] == true);
  CHECK(got[4]["position"] == got[4]["events"]);
  CHECK(got[4]["rounds"] == 10);
  CHECK(got[4]["epochs"] == 2);
  CHECK(got[5]["length"] > 10);
}

TEST_CASE("a run directory is accepted in place of its recording", "[replay]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  auto got = sandbox.caps({"check-recording", "out"});
  CHECK(got.code == 0);
  CHECK_THAT(got.out, contains("out/run.caps: intact"));
  CHECK_THAT(got.out, contains("the run has finished"));
  got = sandbox.caps({"diff", "out", "out/run.caps"});
  CHECK(got.code == 0);
  // If the directory has no recording, the error names the given path.
  got = sandbox.caps({"check-recording", "."});
  CHECK(got.code == 3);
  CHECK_THAT(got.err, contains(".: not a regular file"));
}

TEST_CASE("diff prints times with their units", "[replay]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train({"--set", "compute.step_time=10ms"}).code == 0);
  std::filesystem::rename(sandbox / "out", sandbox / "fast");
  REQUIRE(sandbox.train({"--set", "compute.step_time=1.5s"}).code == 0);
  CHECK_THAT(sandbox.caps({"diff", "fast", "out"}).out,
             contains("time: 10ms, 1.5s\n"));
}

TEST_CASE("re-execution reproduces the recorded snapshots", "[replay]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  auto got = answers(
    sandbox, {"goto end", "show 1 weights", "exact on", "show 1 weights",
              "goto step 4", "show 1 weights", "exact off", "show 1 weights"});
  CHECK(got[1]["exact"] == true);
  CHECK(got[1]["layers"] == got[3]["layers"]);
  CHECK(got[5]["exact"] == true);
  CHECK(got[5]["step"] == 4);
  CHECK(got[7]["exact"] == false);
  CHECK(got[5]["layers"] != got[7]["layers"]);
}

TEST_CASE("a metrics-only recording cannot be stepped through", "[replay]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train({"--record", "metrics"}).code == 0);
  CHECK(answers(sandbox, {"plot test_loss"})[0]["series"].size() == 3);
  auto got = sandbox.caps({"replay", "out/run.caps", "--command", "step"});
  CHECK(got.code == 2);
  CHECK_THAT(got.err, contains("has no events (its level is 'metrics')"));
  got = sandbox.caps({"replay", "out/run.caps", "--command", "exact on"});
  CHECK(got.code == 2);
}

TEST_CASE("replay reports invalid files and commands", "[replay]") {
  cli_sandbox sandbox;
  auto got = sandbox.caps({"replay", "none.caps", "--command", "where"});
  CHECK(got.code == 3);
  CHECK(got.err == "error: none.caps: no such file\n");
  got = sandbox.caps({"replay", "scenario.toml", "--command", "where"});
  CHECK(got.code == 3);
  CHECK_THAT(got.err, contains("scenario.toml: not a recording"));
  REQUIRE(sandbox.train().code == 0);
  got = sandbox.caps({"replay", "out/run.caps", "--command", "goto 3",
                      "--command", "stpe", "--command", "goto 4"});
  CHECK(got.code == 2);
  CHECK_THAT(got.out, contains("#3 at") && !contains("#4 at"));
  CHECK(got.err == "error: unknown command 'stpe' (did you mean 'step'?)\n");
}

TEST_CASE("export overwrites a file only with --force", "[replay]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  auto run = [&](const std::string& command) {
    return sandbox.caps({"replay", "out/run.caps", "--command", command});
  };
  for (std::string description : {"metrics", "events", "trace"}) {
    auto file = description + ".out";
    caps::test::write_text(sandbox / file, "precious");
    auto got = run("export " + description + " " + file);
    CHECK(got.code == 2);
    CHECK_THAT(got.err,
               contains(file + ": file already exists; use 'export "
                        + description + " --force FILE' to overwrite it"));
    CHECK(caps::test::read_text(sandbox / file) == "precious");
    CHECK(run("export " + description + " --force " + file).code == 0);
    CHECK(caps::test::read_text(sandbox / file) != "precious");
  }
}

} // namespace replay_test
