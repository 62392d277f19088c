#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/experiments/study/run_study.hpp"
#include "runtime/experiments/study/study.hpp"
#include "runtime/reporting/outputs/sample.hpp"
#include "runtime/scenario/reader.hpp"
#include "tests/runtime/support/xml.hpp"
#include "tests/support/files.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <fstream>
#include <iterator>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

using namespace caps;
using namespace caps::test;

namespace {

constexpr auto base_text = R"(
nodes.count = 2
data.name = "synthetic"
data.train = 40
data.test = 20
model.name = "logistic"
training.batch_size = 10
protocol.name = "async_sgd"
)";

constexpr auto study_text = R"(
base = "base.toml"
seeds = [3, 4]
metric = "steps"
scale = 2
digits = 1
tolerance = 3
[[table]]
title = "Number of steps"
set = ["optimizer.lr=0.1"]
[[table.column]]
name = "1 epoch"
set = ["training.epochs=1"]
[[table.column]]
name = "2 epochs"
set = ["training.epochs=2"]
[[table.row]]
name = "small"
set = ["training.batch_size=10"]
published = [10.5, "NC"]
[[table.row]]
name = "large, broken"
set = ["training.batch_size=20", "optimizer.lr=1e300"]
published = ["NC", ""]
)";

struct study_fixture {
  temporary_folder folder;
  study_options options;

  study_fixture() {
    folder.write_text("base.toml", base_text);
    options.file = folder.write_text("steps.study.toml", study_text);
    options.out = folder / "out";
  }

  exit_code run() { return run_study(options, built_in_components()); }

  std::filesystem::path summary(const std::string& run) const {
    return folder / "out" / "number-of-steps" / run / "summary.json";
  }
};

void replace_in(const std::filesystem::path& file, const std::string& from,
                const std::string& to) {
  auto text = read_text(file);
  text.replace(text.find(from), from.size(), to);
  std::ofstream{file} << text;
}

/// Replaces `from` with `to` in the study file and checks the load error.
void check_rejected(const std::string& from, const std::string& to,
                    const std::string& expected) {
  temporary_folder folder;
  std::string text = study_text;
  text.replace(text.find(from), from.size(), to);
  auto file = folder.write_text("x.toml", text);
  INFO(to);
  CHECK_THROWS_WITH(load_study(file), contains(expected) && contains(file));
}

} // namespace

TEST_CASE_METHOD(study_fixture, "a study has a cell for each row and column",
                 "[study]") {
  auto x = load_study(options.file);
  CHECK(x.name == "steps");
  CHECK(x.seeds == std::vector<int64_t>{3, 4});
  REQUIRE(x.tables.size() == 1);
  const auto& table = x.tables[0];
  REQUIRE(table.cells.size() == 4);
  const auto& cell = table.cell(0, 1);
  CHECK(cell.name == "number-of-steps/small/2-epochs");
  CHECK(cell.settings
        == std::vector<std::string>{
          "optimizer.lr=0.1", "training.batch_size=10", "training.epochs=2"});
  CHECK(cell.published.values.empty());
  CHECK(cell.published.diverged == 1);
  CHECK(table.cell(0, 0).published.values == std::vector<double>{10.5});
  CHECK(table.cell(1, 1).published.empty());
  CHECK(table.cell(1, 0).name == "number-of-steps/large-broken/1-epoch");
}

TEST_CASE_METHOD(study_fixture, "tables of a study share rows and columns",
                 "[study]") {
  auto x = load_study(folder.write_text("shared.study.toml", R"(
base = "base.toml"
seeds = [1]
[[column]]
name = "1 epoch"
set = ["training.epochs=1"]
[[row]]
name = "small"
published = [10]
[[row]]
name = "large"
[[table]]
title = "All"
set = ["seed=1"]
[[table]]
title = "Own row"
[[table.row]]
name = "tiny"
)"));
  REQUIRE(x.tables.size() == 2);
  REQUIRE(x.tables[0].cells.size() == 2);
  CHECK(x.tables[0].cells[0].published.values == std::vector<double>{10});
  CHECK(x.tables[0].cells[1].name == "all/large/1-epoch");
  CHECK(x.tables[0].cells[1].settings
        == std::vector<std::string>{"seed=1", "training.epochs=1"});
  REQUIRE(x.tables[1].cells.size() == 1);
  CHECK(x.tables[1].cells[0].name == "own-row/tiny/1-epoch");
}

TEST_CASE_METHOD(study_fixture, "a study reports the time to a target accuracy",
                 "[study]") {
  options.seeds = 1;
  std::ofstream{options.file, std::ios::app} << R"(
[[secondary]]
metric = "seconds_to_target"
title = "Seconds to 1 %"
digits = 4
[[secondary]]
metric = "bytes_sent"
scale = 1e-3
)";
  replace_in(options.file, "seeds =", "target = 0.01\nseeds =");
  CHECK(run() == exit_code::success);
  auto text = read_text(folder / "out/study.md");
  INFO(text);
  auto after = [&](const char* run, const char* key) {
    return nlohmann::json::parse(read_text(summary(run)))[key].get<double>();
  };
  // Both runs reach the target in the first epoch.
  auto seconds = after("small/1-epoch/seed-3", "virtual_seconds");
  CHECK_THAT(text, contains(fmt::format("### Seconds to 1 %\n\n"
                                        "|  | 1 epoch | 2 epochs |\n"
                                        "|---|---|---|\n"
                                        "| small | {0:.4f} | {0:.4f} |\n",
                                        seconds)));
  CHECK_THAT(text, contains("### bytes_sent\n"));
  CHECK_THAT(text, contains(fmt::format(
                     " {:.2f} |\n",
                     after("small/2-epochs/seed-3", "bytes_sent") / 1e3)));
  auto page = parse_xml(read_text(folder / "out/study.html"));
  auto count = [&](const std::string& name) {
    return std::ranges::count(page, name, &xml_element::name);
  };
  // The figure and findings come first; secondary tables are in the CSV file.
  CHECK(count("table") == 1);
  auto html = read_text(folder / "out/study.html");
  CHECK(html.find("<svg") < html.find("<p>1 epoch: "));
  CHECK(html.find("<p>1 epoch: ") < html.find("<table"));
  CHECK_THAT(html, contains(" Diverged: large"));
  auto csv = read_text(folder / "out/number-of-steps/results.csv");
  CHECK_THAT(csv, contains("\nsmall,2 epochs,bytes_sent,"));
  std::string key = "\nsmall,1 epoch,seconds_to_target,";
  REQUIRE_THAT(csv, contains(key));
  CHECK(std::stod(csv.substr(csv.find(key) + key.size()))
        == Approx(seconds).margin(1e-4));
  // One figure per table, plus the two-epoch curves by epoch, time and bytes.
  CHECK(count("svg") == 3 + 3);
  auto picture
    = read_text(folder / "out/number-of-steps/seconds_to_target.svg");
  CHECK_THAT(picture, contains(fmt::format("small, 1 epoch: {:.4g}", seconds)));
}

TEST_CASE("invalid studies are rejected", "[study]") {
  check_rejected("metric =", "metri =", "did you mean 'metric'?");
  check_rejected("base = \"base.toml\"", "", "base is missing");
  check_rejected("[3, 4]", "[]", "one or more");
  check_rejected("[3, 4]", "[3, \"4\"]", "seeds: expected integer");
  check_rejected("[10.5, \"NC\"]", "[10.5]", "an array of 2 values");
  check_rejected("[10.5, \"NC\"]", "[10.5, \"good\"]", "a number, \"NC\"");
  check_rejected("[10.5, \"NC\"]", "[10.5, [[1]]]", "a number, \"NC\"");
  check_rejected("\"2 epochs\"", "\"1 epoch\"", "duplicate cell name");
  check_rejected("digits = 1", "digits = 10", "from 0 to 9");
  check_rejected("[[table.row]]", "[[table.rows]]", "rows");
  check_rejected("scale = 2", "scale = ", "x.toml:5:");
  check_rejected("scale = 2", "target = 0.8", "target is unused");
  check_rejected("scale = 2", "target = 80", "in (0, 1]");
  check_rejected("[[table]]",
                 "[[secondary]]\nmetric = \"bytes_to_target\"\n[[table]]",
                 "requires the top-level key target");
  check_rejected("[[table]]", "[[row]]\nname = \"nobody's\"\n[[table]]",
                 "every table defines its own rows");
}

TEST_CASE_METHOD(study_fixture,
                 "a study shows results next to published values", "[study]") {
  CHECK(run() == exit_code::success);
  auto text = read_text(folder / "out/study.md");
  // Steps of two workers with 20 samples each, scaled by 2.
  CHECK_THAT(text, contains("|  | 1 epoch | 2 epochs |"));
  CHECK_THAT(text,
             contains("| small | 8.0 ± 0.0 (10.5) | 16.0 ± 0.0 (NC) * |"));
  CHECK_THAT(text, contains("| large, broken | NC (NC) | NC |"));
  CHECK_THAT(text, contains("seeds 3, 4 (published values in parentheses)"));
  CHECK_THAT(text, contains("8 runs: "));
  CHECK_THAT(text, contains("4 of 8 finished runs diverged."));
  options.only = {"broken"};
  CHECK(run() == exit_code::diverged);
}

TEST_CASE_METHOD(study_fixture, "a search without accuracy minimizes the loss",
                 "[study]") {
  auto stopping = GENERATE("median", "halving");
  folder.write_text("base.toml", R"(
nodes.count = 1
data.name = "least_squares"
model.name = "least_squares"
training.epochs = 2
)");
  folder.write_text("steps.study.toml", fmt::format(R"(
base = "base.toml"
seeds = [1]
target = 1e6
secondary = [{{metric = "seconds_to_target"}}]
[[table]]
title = "Rates"
grid = {{"optimizer.lr" = [1e-5, 1e-4, 2e-5, 1e-9, 1e300]}}
stopping = "{}"
)",
                                                    stopping));
  CHECK(run() == exit_code::success);
  auto text = read_text(folder / "out/study.md");
  CHECK_THAT(text, contains("|---|---|\n| lr 1e-04 | "));
  CHECK_THAT(text, contains("| lr 1e-09 | stopped after"));
  CHECK_THAT(text, contains("| lr 1e+300 | NC |") && !contains("never"));
  CHECK_THAT(read_text(folder / "out/study.html"),
             contains("mean_test_loss") && contains("Test loss by time"));
}

TEST_CASE_METHOD(study_fixture, "a cell can have several published values",
                 "[study]") {
  options.only = {"small"};
  replace_in(options.file, "[10.5, \"NC\"]",
             "[[8.5, 19.5, \"NC\"], [12.5, 12.7]]");
  CHECK(run() == exit_code::success);
  // In the first cell, the published spread exceeds the difference from ours.
  CHECK_THAT(read_text(folder / "out/study.md"),
             contains("| small | 8.0 ± 0.0 (14.0 ± 7.8, 1 NC) "
                      "| 16.0 ± 0.0 (12.6 ± 0.1) * |"));
}

TEST_CASE_METHOD(study_fixture, "a study reuses completed runs", "[study]") {
  options.only = {"small"};
  options.seeds = 1;
  CHECK(run() == exit_code::success);
  CHECK(std::filesystem::exists(summary("small/1-epoch/seed-3")));
  CHECK_FALSE(std::filesystem::exists(summary("small/1-epoch/seed-4")));
  CHECK_FALSE(std::filesystem::exists(summary("large-broken/1-epoch/seed-3")));
  CHECK_THAT(read_text(folder / "out/study.md"),
             contains("| small | 8.0 (10.5) | 16.0 (NC) * |\n"
                      "| large, broken | - (NC) | - |"));
  // Completed runs are not repeated...
  auto file = summary("small/1-epoch/seed-3");
  auto changed = nlohmann::json::parse(read_text(file));
  changed["steps"] = 7;
  std::ofstream{file} << changed;
  // ...unless the summary is truncated or the scenario has changed.
  std::ofstream{summary("small/2-epochs/seed-3")} << "{\"exit_code\": 0, ";
  CHECK(run() == exit_code::success);
  CHECK_THAT(read_text(folder / "out/study.md"),
             contains("| small | 14.0 (10.5) * | 16.0 (NC) * |"));
  options.settings = {"training.batch_size=5"};
  CHECK(run() == exit_code::success);
  CHECK_THAT(read_text(folder / "out/study.md"),
             contains("| small | 16.0 (10.5) * | 32.0 (NC) * |"));
}

TEST_CASE_METHOD(study_fixture, "a study locks its output directory",
                 "[study]") {
  create_directories(options.out);
  auto other = ::open(options.out.c_str(), O_RDONLY | O_DIRECTORY);
  REQUIRE(::flock(other, LOCK_EX | LOCK_NB) == 0);
  CHECK_THROWS_WITH(run(), contains("in use by another study"));
  ::close(other);
}

TEST_CASE_METHOD(study_fixture, "concurrent study runs match sequential ones",
                 "[study]") {
  options.only = {"small"};
  CHECK(run() == exit_code::success);
  auto weights = [&] {
    std::string result;
    for (auto run : {"small/1-epoch/seed-3", "small/2-epochs/seed-4"})
      result += read_text(summary(run).parent_path() / "2.safetensors");
    return result;
  };
  auto one_by_one = weights();
  CHECK(one_by_one.size() > 60'000);
  options.out = folder / "other";
  options.jobs = 3;
  CHECK(run() == exit_code::success);
  CHECK(read_text(folder / "other/study.md").find("16.0 ± 0.0")
        != std::string::npos);
  std::filesystem::remove_all(folder / "out");
  std::filesystem::rename(folder / "other", folder / "out");
  CHECK((weights() == one_by_one));
}

TEST_CASE_METHOD(study_fixture, "a study reports failed runs", "[study]") {
  options.settings = {"nodes.count=3", "partition.kind=labels"};
  options.only = {"Small/1_epoch"}; // names are normalized
  CHECK(run() == exit_code::bad_input);
  CHECK_THAT(read_text(folder / "out/study.md"),
             contains("| small | -, 2 failed (10.5) |"));
  for (auto name : {"Small / 2 epochs", "/small/2-", "small/"}) {
    options.only = {name};
    INFO(name);
    CHECK(run() == exit_code::bad_input);
  }
  options.only = {"medium"};
  CHECK_THROWS_WITH(run(), contains("--only medium"));
}

TEST_CASE_METHOD(study_fixture, "a random search skips repeated configurations",
                 "[study]") {
  auto x = load_study(folder.write_text("few.study.toml", R"(
base = "base.toml"
seeds = [1]
[[table]]
title = "Rates"
trials = 50
grid = {"optimizer.lr" = [0.1]}
random = {"optimizer.lr" = [0.1, 0.2]}
)"));
  CHECK(x.tables[0].rows.size() == 2);
}

TEST_CASE_METHOD(study_fixture,
                 "a hyperparameter search finds the best configuration",
                 "[study]") {
  options.file = folder.write_text("best.study.toml", R"(
base = "base.toml"
seeds = [1, 2]
metric = "mean_val_acc"
scale = 100
[[table]]
title = "Rates"
set = ["training.epochs=4"]
folds = 3
trials = 2
random = {"optimizer.lr" = {from = 1e-5, to = 1e-3, log = true}, "training.batch_size" = [5, 10]}
[table.grid]
"optimizer.lr" = [0.1, 0]
"optimizer.momentum" = [0, 0.5]
)");
  auto x = load_study(options.file);
  REQUIRE(x.tables.size() == 1);
  const auto& table = x.tables[0];
  REQUIRE(table.rows.size() == 6);
  CHECK(table.columns.size() == 1);
  CHECK(table.rows[1].name == "lr 0.1, momentum 0.5");
  CHECK(
    table.rows[1].settings
    == std::vector<std::string>{"optimizer.lr=0.1", "optimizer.momentum=0.5"});
  CHECK(table.rows[4].settings != table.rows[5].settings);
  CHECK(load_study(options.file).tables[0].rows[5].settings
        == table.rows[5].settings);
  CHECK(run() == exit_code::success);
  // Two seeds and three folds per configuration, sorted best first.
  CHECK(std::filesystem::exists(
    folder / "out/rates/lr-0.1-momentum-0.5/value/seed-2-fold-2/summary.json"));
  auto text = read_text(folder / "out/study.md");
  INFO(text);
  CHECK(text.find("| lr 0.1, ") < text.find("| lr 0, "));
  CHECK_THAT(text, contains("36 runs: "));
  auto best
    = load_scenario(folder / "out/rates/best.toml", {}, built_in_components());
  CHECK(best.content.folds == 0);
  CHECK(best.content.epochs == 4);
  CHECK_THAT(read_text(folder / "out/rates/best.toml"), contains("lr = 0.1"));
}

TEST_CASE_METHOD(study_fixture,
                 "a search stops bad trials early and deterministically",
                 "[study]") {
  std::string stopping = GENERATE("median", "halving");
  INFO(stopping);
  options.file = folder.write_text("best.study.toml", R"(
base = "base.toml"
seeds = [1, 2]
metric = "mean_test_acc"
[[table]]
title = "Rates"
set = ["training.epochs=5"]
eta = 2
stopping = ")" + stopping + R"("
[table.grid]
"optimizer.lr" = [0.1, 0.03, 0.01, 1e-3, 1e-6, 1e-7]
)");
  if (stopping == "median")
    replace_in(options.file, "eta = 2\n", "");
  auto table = [&] {
    auto text = read_text(options.out / "study.md");
    return text.substr(0, text.find("Mean ±"));
  };
  CHECK(run() == exit_code::success);
  auto first = table();
  INFO(first);
  CHECK_THAT(first, contains("stopped"));
  CHECK(first.find("| lr 0.1 ") < first.find("| lr 1e-07 "));
  // Cached results give the same table.
  CHECK(run() == exit_code::success);
  CHECK(table() == first);
  CHECK_THAT(read_text(options.out / "study.md"), !contains("0 runs: "));
  options.out = folder / "other";
  options.jobs = 4;
  CHECK(run() == exit_code::success);
  CHECK(table() == first);
}

TEST_CASE("invalid search settings are rejected", "[study]") {
  auto refuse = [](const std::string& more, const std::string& why) {
    temporary_folder folder;
    auto file = folder.write_text(
      "x.toml", "base = \"b\"\nseeds = [1]\n[[table]]\ntitle = \"t\"\n" + more);
    INFO(more);
    CHECK_THROWS_WITH(load_study(file), contains(why));
  };
  refuse("folds = 1", "2 or more");
  refuse("grid = 3", "a table of keys");
  refuse("grid = {lr = []}", "an array of values");
  refuse("grid = {lr = [[1]]}", "a number, a string or a boolean");
  refuse("trials = 3", "must be given together");
  refuse("random = {lr = [1]}", "must be given together");
  refuse("trials = 3\nrandom = {lr = {from = 0, to = 1, log = true}}", "0 < a");
  refuse("trials = 3\nrandom = {lr = {from = 0, up = 1}}", "from, to and log");
  const std::string search = "grid = {lr = [1, 2]}\n";
  refuse(search + "stopping = \"soon\"", "\"halving\" or \"none\"");
  refuse(search + "min_epochs = 2", "min_epochs: requires stopping");
  refuse(search + "stopping = \"median\"\neta = 2", "eta: requires stopping");
  refuse("stopping = \"median\"", "requires a search");
}

TEST_CASE("samples are formatted as mean and standard deviation", "[study]") {
  sample x;
  CHECK(x.text(1, 2) == "-");
  x.add(0.5);
  CHECK(x.text(100, 1) == "50.0");
  x.add(0.7);
  CHECK(x.text(100, 1) == "60.0 ± 14.1");
}
