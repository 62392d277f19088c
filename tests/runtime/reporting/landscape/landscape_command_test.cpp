// End-to-end tests of `landscape` on runs with real image data. They run
// without Python; test_landscape_figures.py covers the figures.

#include "tests/support/catch.hpp"

#include "runtime/reporting/landscape/grid_file.hpp"
#include "tests/runtime/support/report.hpp"

#include <csignal>

namespace landscape_command_test {

using caps::test::cli_sandbox;
using caps::test::read_csv;
using caps::test::read_text;
using caps::test::reported_scenario;
using caps::test::wait_until;
using caps::test::write_text;
using nlohmann::json;

namespace {

using words = std::vector<std::string>;

const words small{"--grid", "7", "--samples", "100"};

words with(words all, const words& more) {
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

const caps::test::process_options without_python = [] {
  caps::test::process_options result;
  result.environment = {"CAPS_PYTHON=/missing"};
  return result;
}();

/// Returns the output of `landscape ARGUMENTS --json` on a small grid.
json landscape(const cli_sandbox& sandbox, const words& arguments) {
  auto got = sandbox.caps(
    with(with({"landscape"}, arguments), with(small, {"--json"})),
    without_python);
  CHECK_THAT(got.err, starts_with("warning: saved the grid without figures: ")
                        && contains("matplotlib"));
  CHECK(std::ranges::count(got.err, '\n') == 1);
  REQUIRE(got.code == 0);
  return json::parse(got.out);
}

/// Checks the exit code and returns the error message.
std::string refusal(const cli_sandbox& sandbox, const words& arguments,
                    int code) {
  auto got = sandbox.caps(with(with({"landscape"}, arguments), small));
  CHECK(got.code == code);
  CHECK(got.out == "");
  return got.err;
}

} // namespace

TEST_CASE("grid axes include both endpoints and zero exactly",
          "[landscape_command]") {
  caps::grid_axis axis{-1, 1, 51};
  CHECK(axis.at(0) == -1);
  CHECK(axis.at(25) == 0);
  CHECK(axis.at(50) == 1);
  caps::grid_axis uneven{-3 * 0.1, 7 * 0.1, 11};
  CHECK(uneven.at(3) == 0);
  CHECK(uneven.at(10) == 7 * 0.1);
}

TEST_CASE("landscape writes a grid and a trajectory", "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto output = landscape(sandbox, {"out"});
  CHECK(output["landscape"] == "out/landscape");
  CHECK(output["files"]
        == json{"grid.csv", "landscape.json", "trajectory.csv"});
  for (const auto& file : output["files"])
    CHECK(std::filesystem::exists(sandbox / "out" / "landscape"
                                  / file.get<std::string>()));
  CHECK(output["explained"][0] > output["explained"][1]);
  CHECK(output["explained"][0].get<double>()
          + output["explained"][1].get<double>()
        == Approx(1)); // three points lie on a plane
  auto grid = read_csv(sandbox / "out" / "landscape" / "grid.csv");
  CHECK(grid.columns == words{"alpha", "beta", "loss", "accuracy"});
  REQUIRE(grid.rows.size() == 49);
  // The center is a point of the grid.
  int centers = 0;
  for (const auto& row : grid.rows)
    if (row.at("alpha") == "0" && row.at("beta") == "0") {
      ++centers;
      CHECK(std::stod(row.at("loss")) == output["loss_at_center"]);
      CHECK(std::stod(row.at("accuracy")) == output["accuracy_at_center"]);
    }
  CHECK(centers == 1);
  auto way = read_csv(sandbox / "out" / "landscape" / "trajectory.csv");
  REQUIRE(way.rows.size() == 3);
  CHECK(way.rows.front().at("trajectory") == "mean of all nodes");
  CHECK(way.rows.front().at("epoch") == "0");
  CHECK(way.rows.back().at("step") == "20");
  CHECK(std::abs(std::stod(way.rows.back().at("alpha"))) < 1e-6);
  // The trajectory lies within the grid and on the plane.
  for (const auto& row : way.rows) {
    CHECK(std::stod(row.at("alpha")) >= output["alpha"][0]);
    CHECK(std::stod(row.at("alpha")) <= output["alpha"][1]);
    CHECK(std::stod(row.at("distance")) < 1e-5);
  }
}

TEST_CASE("the center of a landscape is the mean model of the run",
          "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto source = GENERATE(as<std::string>{}, "out", "out/run.caps");
  auto output
    = json::parse(sandbox
                    .caps({"landscape", source, "--grid", "3", "--samples", "0",
                           "--split", "test", "--json"},
                          without_python)
                    .out);
  CHECK(output["samples"] == 300);
  CHECK(output["accuracy_at_center"]
        == caps::test::summary_of(sandbox)["mean_model_test_acc"]);
}

TEST_CASE("landscape reuses computed rows", "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  CHECK(landscape(sandbox, {"out"})["rows_computed"] == 7);
  auto file = sandbox / "out" / "landscape" / "grid.csv";
  auto whole = read_text(file);
  auto again = landscape(sandbox, {"out"});
  CHECK(again["rows_before"] == 7);
  CHECK(again["rows_computed"] == 0);
  CHECK(read_text(file) == whole);
  // A truncated row is discarded.
  write_text(file, whole.substr(0, whole.size() / 2));
  auto rest = landscape(sandbox, {"out"});
  CHECK(rest["rows_before"] == 3);
  CHECK(rest["rows_computed"] == 4);
  CHECK(read_text(file) == whole);
  // Different arguments define a different landscape.
  for (const auto& other :
       {words{"--seed", "2"}, words{"--range", "-2:2"},
        words{"--directions", "random"}, words{"--split", "test"},
        words{"--trajectory", "1"}}) {
    CHECK(refusal(sandbox, with({"out"}, other), 2)
          == "error: --out out/landscape: contains a different landscape (see "
             "landscape.json); choose another directory, or start over with "
             "--force\n");
    CHECK(read_text(file) == whole);
  }
  auto stale = file.parent_path() / "contour.svg";
  write_text(stale, "of the earlier grid");
  auto anew = landscape(sandbox, {"out", "--seed", "2", "--force"});
  CHECK_FALSE(std::filesystem::exists(stale));
  CHECK(anew["rows_before"] == 0);
  CHECK(read_text(file) != whole);
  // An unrelated directory is left unchanged.
  std::filesystem::create_directory(sandbox / "mine");
  write_text(sandbox / "mine" / "grid.csv", "mine");
  CHECK_THAT(refusal(sandbox, {"out", "--out", "mine"}, 2),
             contains("--out mine: directory is not empty"));
  CHECK(read_text(sandbox / "mine" / "grid.csv") == "mine");
  CHECK_THAT(refusal(sandbox, {"out", "--out", "scenario.toml"}, 2),
             contains("is a file"));
}

TEST_CASE("overwriting a run removes its landscape", "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  landscape(sandbox, {"out"});
  write_text(sandbox / "out" / "landscape" / "notes", "mine");
  REQUIRE(sandbox.train({"--force", "--set", "seed=5"}).code == 0);
  std::vector<std::string> left;
  for (const auto& x :
       std::filesystem::directory_iterator{sandbox / "out" / "landscape"})
    left.push_back(x.path().filename());
  CHECK(left == words{"notes"});
}

TEST_CASE("an interrupted landscape keeps its rows", "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto signal = GENERATE(SIGINT, SIGTERM, SIGHUP);
  auto file = sandbox / "out" / "landscape" / "grid.csv";
  auto rows = [&] {
    if (!std::filesystem::exists(file))
      return size_t{0};
    auto text = read_text(file);
    return static_cast<size_t>(std::ranges::count(text, '\n')) / 2001;
  };
  // Four million points ensure that the command does not finish.
  size_t before = 0;
  for (int i = 0; i < 2; ++i) {
    caps::test::process_options options;
    options.folder = sandbox.path();
    caps::test::process endless{{caps::test::program_path(), "landscape", "out",
                                 "--grid", "2001", "--samples", "50"},
                                options};
    REQUIRE(wait_until([&] { return !endless.running() || rows() > before; }));
    endless.send_signal(signal);
    auto got = endless.wait();
    CHECK(got.code == 130);
    CHECK(got.out == "");
    CHECK(rows() > before);
    CHECK(got.err
          == "error: interrupted: " + std::to_string(rows())
               + " of 2001 rows saved in out/landscape/grid.csv; repeat the "
                 "command to resume\n");
    before = rows();
  }
}

TEST_CASE("landscape plots trajectories of nodes, runs and servers",
          "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto names = [](const json& x) {
    words result;
    for (const auto& way : x["trajectories"])
      result.push_back(way["name"]);
    return result;
  };
  CHECK(
    names(landscape(sandbox, {"out", "--trajectory", "nodes", "--out", "a"}))
    == words{"node 0", "node 1", "node 2"});
  CHECK(names(landscape(sandbox, {"out", "--trajectory", "2", "--out", "b"}))
        == words{"node 2"});
  CHECK(refusal(sandbox, {"out", "--trajectory", "7", "--out", "c"}, 2)
        == "error: out/run.caps: no parameter snapshots of node 7\n");
  CHECK_THAT(refusal(sandbox, {"out", "--trajectory", "all", "--out", "c"}, 2),
             contains("--trajectory all: expected mean, nodes or a node ID"));
  auto scenario = read_text(sandbox / "scenario.toml");
  write_text(sandbox / "served.toml",
             scenario + "[protocol]\nname = \"async_sgd\"\n");
  REQUIRE(sandbox
            .caps({"--scenario", "served.toml", "--out", "served", "--set",
                   "name=\"served\"", "--set",
                   "recording.snapshot_every=2steps", "--quiet"})
            .code
          == 0);
  auto served = landscape(sandbox, {"served", "--out", "d"});
  CHECK(names(served) == words{"server"});
  CHECK_THAT(
    refusal(sandbox, {"served", "--trajectory", "nodes", "--out", "c"}, 2),
    contains("snapshots only of its server"));
  CHECK(served["trajectories"][0]["points"] == 1 + 20 / 2);
  auto both = landscape(sandbox, {"out", "served", "--out", "e"});
  CHECK(names(both) == words{"small", "served"});
  auto rows = read_csv(sandbox / "e" / "trajectory.csv").rows;
  CHECK(rows.size() == 3 + 11);
  // The first run ends in the center.
  CHECK(std::abs(std::stod(rows[2].at("alpha"))) < 1e-6);
  CHECK(std::abs(std::stod(rows[2].at("beta"))) < 1e-6);
  CHECK(std::stod(rows.back().at("distance"))
          + std::abs(std::stod(rows.back().at("alpha")))
        > 1e-3);
}

TEST_CASE("landscape rejects runs with different models",
          "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  REQUIRE(sandbox
            .caps({"--scenario", "scenario.toml", "--out", "other", "--set",
                   "model={name=\"mlp\", hidden=[4]}", "--quiet"})
            .code
          == 0);
  CHECK(refusal(sandbox, {"out", "other", "--out", "x"}, 2)
        == "error: other: uses a different model than out\n");
}

TEST_CASE("only random directions work without snapshots",
          "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train({"--record", "metrics"}).code == 0);
  auto text = refusal(sandbox, {"out"}, 2);
  CHECK_THAT(text, contains("principal directions need at least 3"));
  CHECK_THAT(text, contains("recording.snapshot_every"));
  auto random
    = sandbox.caps(with({"landscape", "out", "--directions", "random"}, small),
                   without_python);
  CHECK(random.code == 0);
  CHECK_THAT(random.err,
             contains("warning: out: no parameter snapshots for a trajectory"));
  CHECK_THAT(random.out, contains("alpha: -1 to 1, first random direction"));
  CHECK_FALSE(
    std::filesystem::exists(sandbox / "out" / "landscape" / "trajectory.csv"));
}

TEST_CASE("--range sets the axes of a landscape", "[landscape_command]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train().code == 0);
  auto one = landscape(sandbox, {"out", "--range", "-0.5:1.5", "--out", "a"});
  CHECK(one["alpha"] == json{-0.5, 1.5});
  CHECK(one["beta"] == json{-0.5, 1.5});
  auto two
    = landscape(sandbox, {"out", "--range", "-1:1,0:1e-3", "--out", "b"});
  CHECK(two["beta"] == json{0, 1e-3});
  for (auto text : {"1", "1:1", "2:1", "1:x", ":1", "1:2,3", "nan:1", "1:2:3",
                    "-1e308:1e308"})
    CHECK(refusal(sandbox, {"out", "--out", "c", "--range", text}, 2)
          == "error: --range " + std::string{text}
               + ": expected MIN:MAX for both directions, or "
                 "MIN:MAX,MIN:MAX\n");
}

} // namespace landscape_command_test
