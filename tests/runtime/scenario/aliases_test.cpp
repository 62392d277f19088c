#include "tests/support/catch.hpp"

#include "runtime/engine/communication_setup.hpp"
#include "runtime/scenario/aliases.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/toml_location.hpp"
#include "tests/support/files.hpp"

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
  CHECK(got.content.mode == "async");
  CHECK(got.content.max_missed == 8);
  CHECK(got.content.exchange_timeout == "3s");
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
  auto plan = plan_communication(got.content, got.places).second;
  CHECK(plan.mode == communication_mode::overlap);
  CHECK(plan.dual_relaxation == 1);
  CHECK(got.places.warnings().empty());
}
