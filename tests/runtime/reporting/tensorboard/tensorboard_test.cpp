// End-to-end tests that event files, parsed by an independent reader, match the
// other output of runs on real data.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/event_checks.hpp"
#include "tests/runtime/support/report.hpp"

#include <chrono>
#include <csignal>
#include <set>
#include <stdexcept>
#include <tuple>

namespace tensorboard_test {

using namespace caps::test;

namespace fs = std::filesystem;

namespace {

const std::vector<std::string> with_events{"--set", "report.tensorboard=true"};

std::vector<std::string> and_more(const std::vector<std::string>& more) {
  auto result = with_events;
  result.insert(result.end(), more.begin(), more.end());
  return result;
}

/// Returns the relative paths of all files under a directory.
std::set<std::string> files_below(const fs::path& folder) {
  std::set<std::string> result;
  for (const auto& entry : fs::recursive_directory_iterator{folder})
    if (!entry.is_directory())
      result.insert(entry.path().lexically_relative(folder).string());
  return result;
}

} // namespace

TEST_CASE("event files match the CSV files", "[tensorboard]") {
  cli_sandbox sandbox{reported_scenario};
  auto now = std::chrono::duration<double>(
               std::chrono::system_clock::now().time_since_epoch())
               .count();
  auto got = sandbox.train(
    and_more({"--set", "data.validation=100", "--set", "evaluation.rounds=5"}));
  REQUIRE(got.err == "");
  REQUIRE(got.code == 0);
  auto session = sandbox / "out" / "tensorboard";
  auto start = start_of(session);
  CHECK(start >= now);
  for (auto node : {"0", "1", "2"})
    CHECK(
      check_node(sandbox / "out", session, node, std::string{"node-"} + node)
        .empty());
  auto rest = check_mean(sandbox / "out", session);
  auto rounds = read_csv(sandbox / "out" / "rounds.csv").rows;
  REQUIRE(rounds.size() > 2);
  check_column(rounds, "consensus_distance", rest,
               "consensus_distance_by_round", start);
  REQUIRE(rest.size() == 1);
  CHECK(counts_in(rest["staleness"].at(0).histogram.value())
        == recorded_staleness(sandbox / "out" / "run.caps"));
}

TEST_CASE("event files contain protocol metrics", "[tensorboard]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox
            .train(and_more({"--set", "protocol={name=\"async_sgd\"}", "--set",
                             "node=[{id=1, slowdown=3}]"}))
            .code
          == 0);
  auto session = sandbox / "out" / "tensorboard";
  std::map<std::string, events_by_tag> rest;
  for (std::string node : {"0", "1", "2", "3"}) {
    auto name = (node == "3" ? "server-" : "worker-") + node;
    rest[node] = check_node(sandbox / "out", session, node, name);
  }
  // Scalars and histograms by node, tag and step.
  using place = std::tuple<std::string, std::string, int64_t>;
  std::map<place, double> numbers;
  std::map<place, std::map<int, double>> counts;
  for (const auto& line : read_csv(sandbox / "out" / "protocol.csv").rows) {
    auto name = line.at("name");
    auto counted = name == "staleness" || name == "steps_ahead";
    auto tag = (counted ? name : "protocol/" + name)
               + (line.at("of").empty() ? "" : "/" + line.at("of"));
    place at{line.at("node"), tag, std::stoll(line.at("step"))};
    if (counted)
      counts[at][std::stoi(line.at("at"))] = std::stod(line.at("value"));
    else
      numbers[at] = std::stod(line.at("value"));
  }
  REQUIRE(counts.size() >= 6);
  REQUIRE(numbers.size() >= 6);
  for (auto& [node, events] : rest)
    for (const auto& [tag, values] : events)
      for (const auto& point : values) {
        INFO(node << " " << tag << " " << point.step);
        place at{node, tag, point.step};
        if (point.histogram) {
          REQUIRE(counts.contains(at));
          CHECK(counts_in(*point.histogram) == counts[at]);
          counts.erase(at);
        } else {
          REQUIRE(numbers.contains(at));
          CHECK(point.scalar == static_cast<float>(numbers[at]));
          numbers.erase(at);
        }
      }
  CHECK(counts.empty());
  CHECK(numbers.empty());
  auto of_all = check_mean(sandbox / "out", session);
  CHECK(counts_in(of_all["staleness"].at(0).histogram.value())
        == recorded_staleness(sandbox / "out" / "run.caps"));
}

TEST_CASE("event files continue after a node is lost", "[tensorboard]") {
  cli_sandbox sandbox{reported_scenario};
  auto fault
    = GENERATE(as<std::string>{}, "{node=1, at=\"150ms\"}",
               "{node=1, kind=\"restart\", at=\"150ms\", duration=\"120ms\"}",
               "{node=1, kind=\"leave\", at=\"150ms\"}");
  REQUIRE(sandbox
            .train(and_more(
              {"--set", "fault=[" + fault + "]", "--set", "training.epochs=5"}))
            .code
          == 0);
  auto session = sandbox / "out" / "tensorboard";
  for (auto node : {"0", "1", "2"})
    check_node(sandbox / "out", session, node, std::string{"node-"} + node);
  check_mean(sandbox / "out", session);
}

TEST_CASE("a run has a row in the HPARAMS table", "[tensorboard]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox.train(with_events).code == 0);
  auto events = read_event_folder(sandbox / "out" / "tensorboard");
  REQUIRE(events.size() == 3);
  const auto& experiment = events["_hparams_/experiment"].at(0);
  auto settings
    = read_session_settings(events["_hparams_/session_start_info"].at(0));
  CHECK(settings["optimizer.lr"] == "0.02");
  CHECK(settings["nodes.count"] == "3");
  CHECK(settings["topology.kind"] == "ring");
  CHECK(settings["model.shared_init"] == "true");
  CHECK(settings["compute.step_time (s)"] == "0.01");
  CHECK_FALSE(settings.contains("name"));
  CHECK_FALSE(settings.contains("report.tensorboard"));
  auto columns = read_columns(experiment);
  CHECK(columns.size() == settings.size());
  for (const auto& [name, value] : settings)
    CHECK(columns.contains(name));
  CHECK(columns["optimizer.lr"] == 3);
  CHECK(columns["topology.kind"] == 1);
  CHECK(columns["model.shared_init"] == 2);
  // Every HPARAMS metric refers to an existing tag.
  auto outcomes = read_metric_tags(experiment);
  CHECK(outcomes.size() == 7);
  auto mean = read_event_folder(sandbox / "out" / "tensorboard" / "mean");
  for (const auto& outcome : outcomes) {
    REQUIRE(outcome.starts_with("mean/"));
    CHECK(mean.contains(outcome.substr(5)));
  }
  CHECK(read_status(events["_hparams_/session_end_info"].at(0)) == 1);
}

TEST_CASE("a run that is interrupted keeps its event files", "[tensorboard]") {
  cli_sandbox sandbox{reported_scenario};
  auto endless = sandbox.start(and_more({"--set", "training.epochs=1000000"}));
  // The files are readable during the run.
  REQUIRE(wait_for_log(sandbox / "out", "finished epoch 2", 3));
  auto session = sandbox / "out" / "tensorboard";
  CHECK(wait_until([&] {
    try {
      return read_event_folder(session / "mean")["epoch"].size() >= 1;
    } catch (const std::exception&) {
      return false; // missing file or partial event
    }
  }));
  CHECK_FALSE(
    read_event_folder(session).contains("_hparams_/session_end_info"));
  endless->send_signal(SIGINT);
  REQUIRE(endless->wait().code == 130);
  CHECK(check_node(sandbox / "out", session, "0", "node-0").empty());
  check_mean(sandbox / "out", session);
  auto events = read_event_folder(session);
  CHECK(read_status(events["_hparams_/session_end_info"].at(0)) == 2);
}

TEST_CASE("overwriting a run removes its event files", "[tensorboard]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train(with_events).code == 0);
  CHECK(names_in(sandbox / "out" / "tensorboard")
        == std::set<std::string>{
          event_file_in(sandbox / "out" / "tensorboard").filename().string(),
          "files.txt", "mean", "node-0", "node-1", "node-2"});
  REQUIRE(sandbox.train({"--force"}).code == 0);
  CHECK_FALSE(fs::exists(sandbox / "out" / "tensorboard"));
  CHECK(read_text(sandbox / "out" / "files.txt").find("tensorboard")
        == std::string::npos);
  // A rejected run preserves the earlier event files.
  REQUIRE(sandbox.train(and_more({"--force"})).code == 0);
  auto before = files_below(sandbox / "out");
  CHECK(sandbox
          .train(and_more({"--force", "--set", "data.path=\"nowhere\"", "--set",
                           "data.name=fashion_mnist"}))
          .code
        != 0);
  CHECK(files_below(sandbox / "out") == before);
}

} // namespace tensorboard_test
