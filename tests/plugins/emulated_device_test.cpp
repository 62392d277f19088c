// End-to-end tests on an emulated device whose memory the host cannot read, as
// on a GPU. LibTorch's operations are bit-identical there, so all output must
// match a CPU run.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <algorithm>

using caps::test::cli_sandbox;
using caps::test::csv_without;
using caps::test::process_result;
using caps::test::read_text;

namespace {

const std::string emulated_plugin
  = std::string{CAPS_TEST_PLUGINS} + "/emulated_device.so";

process_result train(const cli_sandbox& sandbox, const std::string& folder,
                     std::vector<std::string> settings,
                     const caps::test::process_options& options = {}) {
  std::vector<std::string> arguments{"--scenario", "scenario.toml",
                                     "--plugin",   emulated_plugin,
                                     "--out",      folder};
  for (auto& setting : settings) {
    if (!setting.starts_with("--"))
      arguments.emplace_back("--set");
    arguments.push_back(std::move(setting));
  }
  return sandbox.caps(arguments, options);
}

const std::string on_device = "model.device=privateuseone";

} // namespace

TEST_CASE("a device run produces the same output as a CPU run",
          "[emulated_device]") {
  using settings = std::vector<std::string>;
  auto more = GENERATE_MATRIX(
    4, settings{"optimizer.name=adam"},
    // BatchNorm statistics are averaged across nodes.
    settings{"model={name=\"resnet18\"}", "data.train=60", "data.test=10",
             "training.epochs=1"},
    settings{"protocol.name=async_sgd", "optimizer.momentum=0.9"},
    settings{"protocol={name=\"sync_sgd\", compressor=\"caps\"}"},
    settings{"protocol={name=\"choco_sgd\", compressor=\"top_k\"}"});
  INFO(more.front());
  cli_sandbox sandbox;
  auto here = train(sandbox, "here", more);
  // Momentum on stale gradients is the only setting that deserves a warning.
  if (more.front() == "protocol.name=async_sgd")
    REQUIRE(here.err.starts_with("warning: async_sgd may be unstable"));
  else
    REQUIRE(here.err == "");
  auto mixed = more;
  more.push_back(on_device);
  auto there = train(sandbox, "there", more);
  CHECK(there.err == here.err);
  REQUIRE(there.code == 0);
  mixed.push_back("node=[{id=1, device=\"privateuseone\"}]");
  auto both = train(sandbox, "both", mixed);
  CHECK(both.err == here.err);
  REQUIRE(both.code == 0);
  for (auto other : {"there", "both"}) {
    INFO(other);
    for (auto node : {"0", "1", "2"}) {
      auto name = std::string{node} + ".safetensors";
      CHECK(read_text(sandbox / "here" / name)
            == read_text(sandbox / other / name));
    }
    CHECK(csv_without(sandbox / "here" / "metrics.csv", "wall_time")
          == csv_without(sandbox / other / "metrics.csv", "wall_time"));
  }
}

TEST_CASE("multiple processes on one device produce the same weights",
          "[emulated_device]") {
  cli_sandbox sandbox;
  auto one = train(sandbox, "one", {on_device});
  REQUIRE(one.code == 0);
  auto three = train(sandbox, "three", {on_device, "--processes=3"});
  CHECK(three.err == "");
  REQUIRE(three.code == 0);
  for (auto node : {"0.safetensors", "1.safetensors", "2.safetensors"})
    CHECK(read_text(sandbox / "one" / node)
          == read_text(sandbox / "three" / node));
}

TEST_CASE("the recording of a device run replays", "[emulated_device]") {
  cli_sandbox sandbox;
  auto run = train(sandbox, "out", {on_device, "recording.level=payloads"});
  REQUIRE(run.code == 0);
  auto asked = sandbox.caps(
    {"replay", "--verify", "out/run.caps", "--plugin", emulated_plugin});
  CHECK(asked.err == "");
  CHECK(asked.code == 0);
}

TEST_CASE("device out-of-memory is reported in one line", "[emulated_device]") {
  cli_sandbox sandbox;
  for (auto bytes : {"1000", "40000"}) {
    INFO(bytes);
    caps::test::process_options options;
    options.environment = {std::string{"CAPS_EMULATED_MEMORY="} + bytes};
    auto run = train(sandbox, bytes, {on_device}, options);
    CHECK(run.code == 1);
    // Writing the results can run out of memory as well.
    CHECK_THAT(run.err,
               Catch::Matches("(.*out of memory: tried to allocate.*\n){1,2}"));
  }
}
