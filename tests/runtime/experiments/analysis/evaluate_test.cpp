// End-to-end tests of checkpoints and the `evaluate` command.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"
#include "tests/runtime/support/stored_snapshot.hpp"

#include <nlohmann/json.hpp>

#include <csignal>
#include <set>

namespace evaluate_test {

namespace fs = std::filesystem;

using namespace caps::test;

namespace {

std::set<std::string> names_in(const fs::path& folder) {
  std::set<std::string> result;
  for (const auto& entry : fs::directory_iterator{folder})
    if (entry.path().filename() != "files.txt")
      result.insert(entry.path().filename().string());
  return result;
}

nlohmann::json evaluated(const cli_sandbox& sandbox,
                         std::vector<std::string> more) {
  more.insert(more.begin(), "evaluate");
  more.emplace_back("--json");
  auto got = sandbox.caps(more);
  INFO(got.err);
  REQUIRE(got.code == 0);
  return nlohmann::json::parse(got.out)["files"];
}

} // namespace

TEST_CASE("evaluating checkpoints reproduces the run's metrics", "[evaluate]") {
  cli_sandbox sandbox;
  REQUIRE(
    sandbox
      .train({"--set", "training.epochs=6", "--set", "checkpoint.every=2",
              "--set", "checkpoint.keep=2", "--set", "checkpoint.best=true"})
      .code
    == 0);
  auto kept = sandbox / "out" / "checkpoints";
  CHECK(names_in(kept)
        == std::set<std::string>{"best", "epoch-00004", "epoch-00006"});
  CHECK(names_in(kept / "epoch-00004").size() == 3);
  auto rows = read_csv(sandbox / "out" / "metrics.csv").rows;
  auto recorded = [&](const nlohmann::json& x, const char* column) {
    for (const auto& row : rows)
      if (x["node"] == row.at("node") && x["epoch"] == row.at("epoch"))
        return std::stod(row.at(column));
    FAIL("no such row");
    return 0.0;
  };
  for (const auto& score : evaluated(sandbox, {"out/checkpoints"})) {
    INFO(score);
    CHECK(score["samples"] == 50);
    CHECK(score["accuracy"].get<double>()
          == Approx(recorded(score, "test_acc")));
    CHECK(score["loss"].get<double>() == Approx(recorded(score, "test_loss")));
  }
  // No epoch has a higher accuracy than the best checkpoint.
  for (const auto& score : evaluated(sandbox, {"out/checkpoints/best"}))
    for (const auto& row : rows)
      if (score["node"] == row.at("node"))
        CHECK(std::stod(row.at("test_acc")) <= score["accuracy"].get<double>());
  // Top-k and other splits are supported; --force removes the checkpoints.
  auto top = evaluated(sandbox, {"out/0.safetensors", "--top-k", "3", "--split",
                                 "train", "--batch-size", "7"});
  CHECK(top[0]["samples"] == 300);
  CHECK(top[0]["top_accuracy"] >= top[0]["accuracy"]);
  REQUIRE(sandbox.train({"--force"}).code == 0);
  CHECK_FALSE(fs::exists(kept));
}

TEST_CASE("a resumed run keeps its checkpoints", "[evaluate]") {
  cli_sandbox sandbox;
  auto run
    = sandbox.start({"--set", "training.epochs=1500", "--set",
                     "checkpoint.every=20", "--set", "checkpoint.best=true"});
  REQUIRE(wait_until(
    [&] { return fs::exists(sandbox / "out" / "checkpoints" / "epoch-00400"); },
    std::chrono::seconds{60}));
  REQUIRE(wait_for_stored_snapshot(sandbox / "out" / "run.caps"));
  run->send_signal(SIGKILL);
  run->wait();
  auto resumed = sandbox.caps({"resume", "out"});
  INFO(resumed.err);
  REQUIRE(resumed.code == 0);
  CHECK_THAT(resumed.out,
             contains("resuming from the run snapshot after event"));
  auto there = names_in(sandbox / "out" / "checkpoints");
  CHECK(there.size() == 76);
  CHECK(there.contains("epoch-00020"));
}

TEST_CASE("evaluate rejects invalid input", "[evaluate]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  auto refused = [&](std::vector<std::string> arguments, int code,
                     const std::string& reason) {
    arguments.insert(arguments.begin(), "evaluate");
    auto got = sandbox.caps(arguments);
    CHECK(got.code == code);
    CHECK_THAT(got.err, contains(reason));
  };
  refused({"nowhere.safetensors"}, 3, "nowhere.safetensors");
  fs::create_directory(sandbox / "empty");
  refused({"empty"}, 2, "contains no .safetensors files");
  refused({"out", "--split", "validation"}, 2, "--split validation is empty");
  refused({"out/0.safetensors", "--scenario", "missing.toml"}, 2,
          "missing.toml");
  write_text(sandbox / "larger.toml",
             "include = \"scenario.toml\"\nmodel.hidden = [9]\n");
  refused({"out/0.safetensors", "--scenario", "larger.toml"}, 2, "shape");
}

} // namespace evaluate_test
