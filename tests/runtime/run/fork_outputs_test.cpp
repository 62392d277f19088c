// End-to-end tests of the output files of a fork.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"
#include "tests/support/files.hpp"

#include <nlohmann/json.hpp>

namespace fork_outputs_test {

using caps::test::cli_sandbox;
using caps::test::csv_without;
using caps::test::read_text;

namespace {

/// Returns the number of recorded events.
int64_t events(const cli_sandbox& sandbox) {
  auto summary = nlohmann::json::parse(read_text(sandbox / "out/summary.json"));
  return summary.at("recording").at("events").get<int64_t>();
}

/// Checks that two runs have identical output, except for wall times.
void check_same(const cli_sandbox& sandbox, const std::string& one,
                const std::string& other) {
  CHECK(csv_without(sandbox / (one + "/metrics.csv"), "wall_time")
        == csv_without(sandbox / (other + "/metrics.csv"), "wall_time"));
  size_t compared = 0;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator{sandbox / one}) {
    auto name = std::filesystem::relative(entry.path(), sandbox / one).string();
    auto ending = entry.path().extension();
    if (name == "metrics.csv"
        || (ending != ".csv" && ending != ".safetensors" && ending != ".toml"))
      continue;
    INFO(name);
    CHECK(read_text(entry.path()) == read_text(sandbox / (other + "/" + name)));
    ++compared;
  }
  CHECK(compared >= 4);
}

} // namespace

TEST_CASE("a fork without changes reproduces the output files",
          "[fork_outputs]") {
  auto [protocol, more] = GENERATE_MATRIX(
    3, std::pair{"protocol.name=choco_sgd", "evaluation.rounds=2"},
    std::pair{"protocol.name=async_sgd", "protocol.servers=2"},
    std::pair{"protocol.compressor=caps", "evaluation.rounds=3"});
  INFO(protocol);
  cli_sandbox sandbox;
  REQUIRE(sandbox
            .train({"--set", protocol, "--set", "training.epochs=4", "--set",
                    more, "--set", "link.latency=3ms", "--set",
                    "checkpoint.every=1", "--set", "checkpoint.best=true"})
            .code
          == 0);
  auto at = std::to_string(events(sandbox) * 9 / 10);
  auto fork = [&](const std::string& out, std::vector<std::string> flags) {
    flags.insert(flags.begin(),
                 {"fork", "out/run.caps", "--at", at, "--out", out});
    auto got = sandbox.caps(flags);
    INFO(got.err);
    REQUIRE(got.code == 0);
    return read_text(sandbox / (out + "/log.txt"));
  };
  auto resumes = contains("resuming from the run snapshot after event");
  CHECK_THAT(fork("late", {}), resumes);
  CHECK_THAT(fork("early", {"--from-start"}), !resumes);
  check_same(sandbox, "out", "late");
  check_same(sandbox, "out", "early");
  for (auto folder : {"late", "early"})
    CHECK(
      sandbox.caps({"check-recording", std::string{folder} + "/run.caps"}).code
      == 0);
}

} // namespace fork_outputs_test
