// End-to-end tests of exporting finished runs to TensorBoard.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/event_checks.hpp"
#include "tests/runtime/support/report.hpp"

#include <set>

namespace tensorboard_export_test {

using namespace caps::test;

namespace fs = std::filesystem;

TEST_CASE("finished runs can be exported as event files",
          "[tensorboard_export]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox
            .train({"--set", "report.tensorboard=true", "--set",
                    "evaluation.rounds=5"})
            .code
          == 0);
  REQUIRE(sandbox
            .caps({"--scenario", "scenario.toml", "--out", "other", "--set",
                   "protocol={name=\"async_sgd\", min_workers=1}", "--set",
                   "node=[{id=1, slowdown=3}]"})
            .code
          == 0);
  auto got = report(sandbox, {"out", "other", "--tensorboard", "events"});
  CHECK(got["event_files"] == "events");
  CHECK(names_in(sandbox / "events")
        == std::set<std::string>{
          event_file_in(sandbox / "events").filename().string(), "files.txt",
          "other", "out"});
  // The export matches the live event files, except for wall times.
  for (auto name : {"mean", "node-0", "node-1", "node-2"}) {
    auto own = read_event_folder(sandbox / "out" / "tensorboard" / name);
    auto made = read_event_folder(sandbox / "events" / "out" / name);
    REQUIRE(own.size() == made.size());
    for (const auto& [tag, values] : own) {
      REQUIRE(values.size() == made[tag].size());
      for (size_t i = 0; i < values.size(); ++i) {
        CHECK(values[i].step == made[tag][i].step);
        CHECK(values[i].scalar == made[tag][i].scalar);
        CHECK(values[i].histogram.has_value()
              == made[tag][i].histogram.has_value());
      }
    }
  }
  check_node(sandbox / "other", sandbox / "events" / "other", "3", "server-3");
  auto mean = check_mean(sandbox / "other", sandbox / "events" / "other");
  CHECK(counts_in(mean["staleness"].at(0).histogram.value())
        == recorded_staleness(sandbox / "other" / "run.caps"));
  // Both runs share one HPARAMS table.
  auto columns = read_columns(
    read_event_folder(sandbox / "events")["_hparams_/experiment"].at(0));
  CHECK(columns.contains("protocol.min_workers"));
  CHECK(columns.contains("node (entries)"));
  for (auto run : {"out", "other"}) {
    auto events = read_event_folder(sandbox / "events" / run);
    CHECK_FALSE(events.contains("_hparams_/experiment"));
    for (const auto& [name, value] :
         read_session_settings(events["_hparams_/session_start_info"].at(0)))
      CHECK(columns.contains(name));
    CHECK(read_status(events["_hparams_/session_end_info"].at(0)) == 1);
  }
}

TEST_CASE("a recording alone makes the same event files",
          "[tensorboard_export]") {
  cli_sandbox sandbox{reported_scenario};
  REQUIRE(sandbox
            .train({"--set", "protocol={name=\"async_sgd\"}", "--set",
                    "node=[{id=1, slowdown=3}]"})
            .code
          == 0);
  fs::create_directory(sandbox / "mailed");
  fs::copy_file(sandbox / "out" / "run.caps", sandbox / "mailed" / "run.caps");
  auto exported = sandbox.caps(
    {"report-tensorboard", "out", "mailed/run.caps", "--out", "events"});
  REQUIRE(exported.code == 0);
  for (auto name : {"mean", "worker-0", "worker-1", "worker-2", "server-3"})
    CHECK(read_text(event_file_in(sandbox / "events" / "out" / name))
          == read_text(event_file_in(sandbox / "events" / "mailed" / name)));
}

TEST_CASE("the export requires --force for a nonempty directory",
          "[tensorboard_export]") {
  cli_sandbox sandbox;
  REQUIRE(sandbox.train().code == 0);
  CHECK_FALSE(fs::exists(sandbox / "out" / "tensorboard"));
  fs::create_directory(sandbox / "events");
  write_text(sandbox / "events" / "mine", "mine");
  auto got = sandbox.caps({"report", "out", "--tensorboard", "events"});
  CHECK(got.code == 2);
  CHECK_THAT(got.err,
             starts_with("error: --tensorboard events: the directory is not "
                         "empty; choose another, or use --force"));
  CHECK_FALSE(fs::exists(sandbox / "out" / "report.html"));
  report(sandbox, {"out", "--tensorboard", "events"});
  report(sandbox, {"out", "--tensorboard", "events"});
  CHECK(read_text(sandbox / "events" / "mine") == "mine");
  CHECK(read_event_folder(sandbox / "events" / "out" / "mean")["epoch"].size()
        == 2);
}

} // namespace tensorboard_export_test
