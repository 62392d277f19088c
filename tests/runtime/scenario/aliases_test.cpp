#include "tests/support/catch.hpp"

#include "models/compression/stream_compressor.hpp"
#include "runtime/engine/communication_setup.hpp"
#include "runtime/scenario/aliases.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/toml_location.hpp"
#include "runtime/scenario/writer.hpp"
#include "tests/support/files.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

using namespace caps;

TEST_CASE("aliases rename commands and their flags", "[aliases]") {
  using arguments = std::vector<std::string>;
  arguments given{"conform", "twin", "--limit=5", "--top", "--", "--limit"};
  CHECK(apply_command_aliases(given).size() == 2);
  CHECK(given
        == arguments{"test-protocol", "twin", "--timeout=5", "--top", "--",
                     "--limit"});
  given = {"evaluate", "--top-k", "3", "--batch", "7"};
  CHECK(apply_command_aliases(given).size() == 1);
  CHECK(given == arguments{"evaluate", "--top-k", "3", "--batch-size", "7"});
}

TEST_CASE("aliases rename tables, keys and values", "[aliases]") {
  constexpr scenario_alias aliases[] = {
    {"host", "node"},
    {"node.factor", "node.slowdown"},
    {"node.kind=old", "new"},
    {"training.start", "model.init_from"},
    {"protocol.share", "protocol.ratio", "protocol.name=sparta"},
    {"protocol.rate", "protocol.lr", "protocol.name=dsgd"},
  };
  toml::table layers[] = {
    parse_toml("training.start = 'w'\n"
               "host = [{factor=2}, {factor=3, kind='old'}, {kind='other'}]\n"
               "protocol = {name='dsgd', share=0.5, rate=1}",
               "a.toml"),
    parse_toml("protocol.name = 'sparta'", "b.toml")};
  CHECK(apply_aliases(layers, false, aliases).size() == 6);
  CHECK(layers[0]
        == parse_toml(
          "model.init_from = 'w'\n"
          "node = [{slowdown=2}, {slowdown=3, kind='new'}, {kind='other'}]\n"
          "protocol = {name='dsgd', ratio=0.5, rate=1}",
          "expected"));
  // Relative paths and error messages depend on the source location.
  CHECK(location_of(layers[0]["model"]["init_from"].node()->source())
        == "a.toml:1:18");
}

TEST_CASE("old and new spellings override each other", "[aliases]") {
  test::temporary_folder folder;
  test::write_text(
    folder / "base.toml",
    "[swaps]\nstep = 'async_step'\nmax_missed = 7\ntimeout = '1s'");
  test::write_text(
    folder / "top.toml",
    "include = 'base.toml'\n[communication]\nmax_missed = 8\ntimeout = '2s'");
  auto got = load_scenario(folder / "top.toml", {"swaps.timeout=3s"},
                           built_in_components());
  CHECK(got.scenario.mode == "async");
  CHECK(got.scenario.max_missed == 8);
  CHECK(got.scenario.exchange_timeout == "3s");
  REQUIRE(got.places.warnings().size() == 4);
  CHECK_THAT(
    got.places.warnings()[0],
    contains("base.toml:1:2: 'swaps' is deprecated; use 'communication'"));
  CHECK(tables_of_setting("swaps.timeout=3s")
        == std::vector<std::string>{"communication"});
}

TEST_CASE("both spellings in one file are an error", "[aliases]") {
  std::string both
    = GENERATE("[swaps]\n[communication]",
               "[communication]\nstep = 'round_step'\nmode = 'sync'");
  CHECK_THROWS_WITH(parse_scenario(both, "a.toml", {}, built_in_components()),
                    contains("which is also given at a.toml:"));
}

TEST_CASE("a recorded async_step never waits and does not relax", "[aliases]") {
  std::string protocol = GENERATE("pdmm_isvr", "gradient_tracking");
  auto got = parse_recorded_scenario(
    "swaps.step = 'async_step'\nprotocol.name = '" + protocol + "'", "run.caps",
    {}, built_in_components());
  auto plan = plan_communication(got.scenario, got.places).second;
  CHECK(plan.mode == communication_mode::overlap);
  CHECK(plan.dual_relaxation == 1);
  CHECK(got.places.warnings().empty());
}

TEST_CASE("deprecated options of all components are accepted", "[aliases]") {
  auto known = built_in_components();
  std::vector<std::vector<std::string>> choices{
    {"node=[{id=0}]", "edge=[{to=1}]", "fault=[{node=0}]"},
    {"protocol.name=diloco", "protocol.outer=lars"}};
  auto add = [&](const std::string& key, const auto& entries) {
    for (const auto& name : entries.names())
      choices.push_back({fmt::format("{}={}", key, name)});
  };
  add("protocol.name", *known.protocols);
  add("protocol.compressor", built_in_stream_compressors());
  add("data.name", *known.datasets);
  add("optimizer.name", *known.optimizers);
  add("lr_schedule.kind", *known.schedules);
  add("topology.kind", *known.topologies);
  add("communication.kind", *known.exchange_schedules);
  // Reversed, the key aliases turn a current scenario into an old one.
  std::vector<scenario_alias> reversed;
  for (const auto& alias : scenario_aliases())
    if (alias.from.find('=') == alias.from.npos)
      reversed.insert(reversed.begin(), {alias.to, alias.from});
  for (const auto& settings : choices) {
    INFO(settings.back());
    auto current = parse_scenario("", "a.toml", settings, known).scenario;
    auto table = parse_toml(to_toml(current), "a.toml");
    REQUIRE_FALSE(apply_aliases({&table, 1}, false, reversed).empty());
    std::ostringstream old;
    old << table;
    auto restored = parse_recorded_scenario(old.str(), "a.toml", {}, known);
    CHECK(to_toml(restored.scenario) == to_toml(current));
  }
}

TEST_CASE("the options of a plugin keep their names", "[aliases]") {
  auto table = parse_toml("protocol = {name='custom', share=1}", "a.toml");
  CHECK(apply_aliases({&table, 1}, false).empty());
}

TEST_CASE("an old recording has no intercept, also when forked", "[aliases]") {
  auto recorded = [](const std::string& more) {
    auto got = parse_recorded_scenario(
      "[model]\nname = 'least_squares'\nweight = []\n" + more, "run.caps",
      {"optimizer.lr=0.5"}, built_in_components());
    return to_toml(got.scenario);
  };
  CHECK_THAT(recorded(""), contains("intercept = false"));
  CHECK_THAT(recorded("intercept = true"), contains("intercept = true"));
}

TEST_CASE("no shipped scenario or study uses a deprecated key", "[aliases]") {
  auto known = built_in_components();
  const std::vector<std::string> none;
  size_t checked = 0;
  auto check = [&](const std::filesystem::path& file,
                   const std::vector<std::string>& settings) {
    CHECK(load_scenario(file, settings, known).places.deprecations() == none);
    ++checked;
  };
  for (const auto& file :
       std::filesystem::recursive_directory_iterator{CAPS_SCENARIOS}) {
    auto name = file.path().string();
    INFO(name);
    if (name.find("examples/protocols/") != std::string::npos)
      continue; // loading them starts Python
    if (name.ends_with(".toml") && !name.ends_with(".base.toml")
        && !name.ends_with(".study.toml")) {
      check(file.path(), {}); // also checks the base files that it includes
    }
  }
  CHECK(checked > 50);
}

TEST_CASE("recordings that predate a key keep their arithmetic", "[aliases]") {
  auto loaded = caps::parse_recorded_scenario(
    "protocol = {name = 'sync_sgd', servers = 1}\n"
    "data = {name = 'csv', validation = 5}",
    "old", {}, caps::built_in_components());
  CHECK_THAT(caps::to_toml(loaded.scenario),
             contains("weighting = \"uniform\"")
               && contains("fit_on_validation = true"));
}
