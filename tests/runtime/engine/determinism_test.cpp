// End-to-end tests that a scenario and seed give bit-identical output, with all
// sources of randomness enabled.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

namespace determinism_test {

using caps::test::cli_sandbox;
using caps::test::csv_without;
using caps::test::read_text;

namespace {

const std::string randomized_scenario = R"(name = "restless"
seed = 11
[nodes]
count = 5
[topology]
kind = "random_regular"
degree = 2
[data]
name = "synthetic"
train = 330
test = 60
height = 12
width = 12
validation = 30
crop_padding = 1
flip = true
[partition]
kind = "iid"
[model]
name = "mlp"
hidden = [12]
dropout = 0.25
[training]
epochs = 2
batch_size = 16
[optimizer]
name = "sgd"
lr = 0.05
momentum = 0.9
[compute]
step_time = "10ms"
step_time_std = "4ms"
delay = "3ms"
delay_std = "2ms"
[[node]]
id = 1
slowdown = 2.5
[link]
latency = "2ms"
[evaluation]
rounds = 3
batch_size = 17
)";

/// Returns all output of a run that must be machine-independent.
std::string fingerprint(const cli_sandbox& sandbox, const std::string& folder) {
  auto out = sandbox / folder;
  auto result = csv_without(out / "metrics.csv", "wall_time");
  for (auto name : {"edges.csv", "rounds.csv", "scenario.toml"})
    result += read_text(out / name);
  for (int node = 0; node < 5; ++node)
    result += read_text(out / (std::to_string(node) + ".safetensors"));
  return result;
}

std::string weights(const cli_sandbox& sandbox, const std::string& folder) {
  std::string result;
  for (int node = 0; node < 3; ++node) {
    auto text
      = read_text(sandbox / folder / (std::to_string(node) + ".safetensors"));
    CHECK(text != "");
    result += text;
  }
  return result;
}

/// Runs scenario.toml with the output directory `out`.
void train_into(const cli_sandbox& sandbox, const std::string& out,
                const std::vector<std::string>& more) {
  std::vector<std::string> arguments{"--scenario", "scenario.toml", "--out",
                                     out, "--quiet"};
  arguments.insert(arguments.end(), more.begin(), more.end());
  auto got = sandbox.caps(arguments);
  INFO(got.err);
  REQUIRE(got.code == 0);
}

} // namespace

TEST_CASE("repeated runs are bit-identical for any thread count",
          "[determinism]") {
  cli_sandbox sandbox{randomized_scenario};
  auto run
    = [&](const std::string& name, const std::vector<std::string>& more) {
        train_into(sandbox, name, more);
        return fingerprint(sandbox, name);
      };
  auto one = run("one", {"--threads", "1"});
  CHECK(one.size() > 10'000);
  CHECK(run("again", {"--threads", "1"}) == one);
  CHECK(run("two", {"--threads", "2"}) == one);
  CHECK(run("five", {"--threads", "5"}) == one);
  CHECK(run("other", {"--seed", "12"}) != one);
}

TEST_CASE("clocks and processes do not change a synchronous run",
          "[determinism]") {
  cli_sandbox sandbox{caps::test::tiny_scenario
                      + "[optimizer]\nlr = 0.05\nmomentum = 0.9\n"};
  auto run
    = [&](const std::string& name, const std::vector<std::string>& more) {
        train_into(sandbox, name, more);
        return weights(sandbox, name);
      };
  auto expected = run("virtual", {});
  CHECK(run("real", {"--clock", "real"}) == expected);
  CHECK(run("three", {"--processes", "3"}) == expected);
  CHECK(run("two", {"--processes", "2"}) == expected);
  // The same holds for float16 messages.
  auto half = std::string{"protocol.compressor=half"};
  auto rounded = run("half", {"--set", half});
  CHECK(rounded != expected);
  CHECK(run("half_two", {"--set", half, "--processes", "2"}) == rounded);
}

} // namespace determinism_test
