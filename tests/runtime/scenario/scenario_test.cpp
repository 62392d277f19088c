#include "tests/support/catch.hpp"

#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/engine/planning/communication_setup.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/writer.hpp"
#include "tests/support/files.hpp"

#include <filesystem>
#include <limits>

namespace scenario_test {

using namespace caps;

namespace {

loaded_scenario read(const std::string& text,
                     const std::vector<std::string>& settings = {}) {
  return parse_scenario(text, "test.toml", settings, built_in_components());
}

scenario scenario_of(const std::string& text,
                     const std::vector<std::string>& settings = {}) {
  return read(text, settings).scenario;
}

std::string as_toml(scenario scenario) {
  return to_toml(scenario);
}

void refuse(const std::string& text, const std::string& expected,
            const std::vector<std::string>& settings = {}) {
  CHECK_THROWS_AS(read(text, settings), input_error);
  CHECK_THROWS_WITH(read(text, settings), contains(expected));
}

} // namespace

TEST_CASE("an empty scenario has the documented defaults", "[scenario]") {
  auto scenario = scenario_of("");
  CHECK(scenario.name.empty()); // load_scenario uses the file name
  CHECK(scenario.seed == 1);
  CHECK(scenario.nodes == 3);
  CHECK(scenario.topology.name() == "ring");
  CHECK(scenario.protocol.name() == "dsgd");
  CHECK(scenario.model.name() == "lenet5");
  CHECK(scenario.data.name() == "fashion_mnist");
}

TEST_CASE("a resolved scenario round-trips", "[scenario]") {
  for (const auto& text : {std::string{}, std::string{R"(
name = "a \"quoted\" name\twith \\ and é"
seed = 7
[topology]
kind = "edges"
edges = [0, 1, 1, 2]
[communication]
kind = "round"
steps = 3
positions = [0, 1, 2]
timeout = "1.5s"
[model]
name = "mlp"
hidden = [3, 4]
dropout = 0.1
[optimizer]
lr = 1e-7
[lr_schedule]
kind = "step"
[compute]
step_time = "2ms"
[[node]]
id = 1
slowdown = 2.5
[[node]]
id = 2
delay = "90ms"
[link]
latency = "60ms"
[[edge]]
from = 1
to = 2
message_loss = 0.25
)"}}) {
    auto once = as_toml(scenario_of(text));
    CHECK(as_toml(scenario_of(once)) == once);
  }
  auto scenario = scenario_of(
    "[[node]]\nid = 1\nslowdown = 2.5\n[link]\nmessage_loss = 0.5\n"
    "[[edge]]\nfrom = 0\nto = 1\nlatency = \"3ms\"\n");
  REQUIRE(scenario.node_overrides.size() == 1);
  CHECK(scenario.node_overrides[0].compute.slowdown == 2.5);
  REQUIRE(scenario.link_overrides.size() == 1);
  CHECK(scenario.link_overrides[0].link.latency
        == std::chrono::milliseconds{3});
}

TEST_CASE("--set overrides the file, and the last override wins",
          "[scenario]") {
  auto text = "seed = 2\n[optimizer]\nlr = 0.5\n";
  auto scenario
    = scenario_of(text, {"optimizer.lr=0.25", "seed=9", "optimizer.lr=0.125"});
  CHECK(scenario.seed == 9);
  CHECK(read(text, {"seed=3"}).locations.location("seed") == "--set seed=3");
  CHECK(read(text).locations.location("seed") == "test.toml:1:8");
  CHECK(read(text).locations.location("optimizer.momentum") == "test.toml:2:1");
  CHECK(to_toml(scenario).find("lr = 0.125") != std::string::npos);
  // Bare words and arrays need no quotes.
  CHECK(scenario_of("", {"topology.kind=star"}).topology.name() == "star");
  CHECK(scenario_of("", {"topology.kind=edges", "topology.edges=[0, 1]"})
          .topology.name()
        == "edges");
}

TEST_CASE("overriding a component drops the original's options", "[scenario]") {
  // "mu" belongs to the file's protocol; dsgd has no such option.
  auto text = "[protocol]\nname = \"c_admm\"\nmu = 3\n";
  CHECK(scenario_of(text, {"protocol.name=dsgd"}).protocol.name() == "dsgd");
  refuse("[protocol]\nname = \"dsgd\"\nmu = 3\n",
         "test.toml:3:1: unknown key 'protocol.mu'");
}

TEST_CASE("a scenario overrides the files that it includes", "[scenario]") {
  test::temporary_folder folder;
  auto write = [&](const std::string& name, const std::string& text) {
    std::filesystem::create_directories((folder / name).parent_path());
    test::write_text(folder / name, text);
  };
  write("base.toml", "seed = 4\n[optimizer]\nlr = 0.5\nmomentum = 0.5\n"
                     "[protocol]\nname = \"c_admm\"\nmu = 3\n");
  write("sub/middle.toml", "include = \"../base.toml\"\n[optimizer]\nlr = 2\n");
  write("sub/top.toml", "include = \"middle.toml\"\nname = \"top\"\n"
                        "[protocol]\nname = \"dsgd\"\n");
  auto registry = built_in_components();
  auto loaded = load_scenario(folder / "sub/top.toml", {}, registry);
  CHECK(loaded.scenario.name == "top");
  CHECK(loaded.scenario.seed == 4);
  CHECK(loaded.scenario.protocol.name() == "dsgd");
  auto text = to_toml(loaded.scenario);
  CHECK_THAT(text, contains("lr = 2"));
  CHECK_THAT(text, contains("momentum = 0.5"));
  CHECK_THAT(loaded.locations.location("optimizer.momentum"),
             contains("base.toml:4:"));
  write("loop.toml", "include = \"loop.toml\"\n");
  CHECK_THROWS_WITH(load_scenario(folder / "loop.toml", {}, registry),
                    contains("check for an include cycle"));
  write("lost.toml", "seed = 1\ninclude = \"none.toml\"\n");
  CHECK_THROWS_WITH(load_scenario(folder / "lost.toml", {}, registry),
                    contains("lost.toml:2:11: include: ")
                      && contains("none.toml"));
  write("number.toml", "include = 5\n");
  CHECK_THROWS_WITH(load_scenario(folder / "number.toml", {}, registry),
                    contains("expected a string, found 5"));
}

TEST_CASE("errors for values of every type include their location",
          "[scenario]") {
  refuse("seed = 1.5\n", "test.toml:1:8: seed: expected an integer");
  refuse("[optimizer]\nlr = \"x\"\n", "test.toml:2:6: optimizer.lr: expected a "
                                      "number");
  refuse("[optimizer]\nlr = nan\n", "test.toml:2:6: optimizer.lr");
  refuse("[optimizer]\nlr = -1\n", "out of range");
  refuse("[data]\nflip = 1\n",
         "test.toml:2:8: data.flip: expected true or false");
  refuse("[link]\nlatency = 5\n", "test.toml:2:11: link.latency: expected");
  refuse("[link]\nlatency = \"5 parsecs\"\n", "test.toml:2:11: link.latency");
  refuse("[clock]\nkind = \"moon\"\n", "test.toml:2:8: clock.kind");
  refuse("[topology]\nkind = \"edges\"\nedges = [0, \"1\"]\n",
         "test.toml:3:13: topology.edges");
  refuse("[[node]]\nid = 0\nslowdown = 0\n", "test.toml:3:12: ");
  refuse("node = 3\n", "test.toml:1:8: node: expected");
  refuse("seed = 1\nseed = 2\n", "test.toml:2:8: ");
  refuse("", "--set a.b=1: unknown key 'a'", {"a.b=1"});
  refuse("", "--set optimizer=1", {"optimizer=1"});
}

TEST_CASE("deeply nested keys are rejected", "[scenario]") {
  std::string deep = "a";
  for (int i = 1; i < 40'000; ++i)
    deep += i % 2 ? ".\"a\"" : " . a";
  refuse("seed = 1\n" + deep + " = 1\n", "test.toml:2:1: expected a key of at "
                                         "most 16 parts");
  refuse("[" + deep + "]\n", "test.toml:1:2: expected a key");
  refuse("x = {" + deep + " = 1}\n", "test.toml:1:6: expected a key");
  refuse("", "...: expected a key of at most 16 parts", {deep + "=1"});
  // Dots in strings and comments do not count.
  refuse("name = \"" + deep.substr(0, 1) + std::string(100, '.')
           + "\"\n"
             "# a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a\nx = 1.5\n",
         "test.toml:3:1: unknown key 'x'");
}

TEST_CASE("every shipped scenario is valid", "[scenario]") {
  auto registry = built_in_components();
  int count = 0;
  for (const auto& file :
       std::filesystem::recursive_directory_iterator{CAPS_SCENARIOS}) {
    auto name = file.path().filename().string();
    if (!name.ends_with(".toml") || name.ends_with(".base.toml")
        || name.ends_with(".study.toml") || name == "pyproject.toml")
      continue;
    if (file.path().string().find("examples/protocols/") != std::string::npos)
      continue; // loading them starts Python; see test_protocols.py
    INFO(file.path().string());
    // The protocol must also use every key that is set.
    CHECK_NOTHROW([&] {
      auto loaded = load_scenario(file.path(), {}, registry);
      normalize_scenario(loaded);
    }());
    ++count;
  }
  CHECK(count > 50);
}

TEST_CASE("real numbers are written as TOML floats", "[scenario]") {
  CHECK(toml_real(2) == "2.0");
  CHECK(toml_real(0.25) == "0.25");
  CHECK(toml_real(1e30) == "1e+30");
  CHECK(toml_real(-std::numeric_limits<double>::infinity()) == "-inf");
  CHECK(toml_real(std::numeric_limits<double>::quiet_NaN()) == "nan");
}

TEST_CASE("a scenario vouches for code only under its key", "[scenario]") {
  auto registry = built_in_components();
  registry.policy = trust_code_in(R"(name = "/other.py:task"
                                     task.python = "/own.py:task"
                                     plugins.load = ["/a.so", "/b.so"])");
  auto with_task = [&](const std::string& name) {
    parse_scenario("task.python = " + toml_string(name), "", {}, registry);
  };
  CHECK_NOTHROW(with_task("/own.py:task"));
  CHECK_THROWS_WITH(with_task("/other.py:task"), contains("pass --trust"));
  auto with_plugin = [&](const std::string& name) {
    return registry.policy({resource::kind::code, "plugins.load", name, ""});
  };
  CHECK(with_plugin("/b.so"));
  CHECK_THROWS_WITH(with_plugin("/own.py:task"), contains("pass --trust"));
}

} // namespace scenario_test
