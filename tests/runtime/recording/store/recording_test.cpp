#include "tests/support/catch.hpp"

#include "models/kernels/digest.hpp"
#include "tests/runtime/support/recorded_run.hpp"
#include "tests/support/skip.hpp"

#include <fmt/format.h>

#include <sys/mount.h>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <set>

namespace recording_test {

using namespace caps;
using namespace caps::test;

namespace {

int64_t count(const recorded_run& run, const std::string& description) {
  SQLite::Database file{run.file.string()};
  return file.execAndGet("SELECT count(*) FROM " + description).getInt64();
}

} // namespace

TEST_CASE("virtual-clock recordings are deterministic", "[recording]") {
  auto settings = GENERATE(
    std::vector<std::string>{},
    std::vector<std::string>{"protocol.name=async_sgd", "protocol.servers=2",
                             "compute.step_time_std=2ms"},
    std::vector<std::string>{"protocol.name=pdmm_sgd", "link.message_loss=0.05",
                             "link.latency=2ms", "link.duplicate=0.1",
                             "communication.timeout=50ms"});
  settings.push_back("recording.level=payloads");
  temporary_folder folder;
  auto one = record(folder / "one.caps", settings, 1);
  auto two = record(folder / "two.caps", settings, 3);
  REQUIRE(one.end.text == "");
  CHECK(one.outcome.failure == "");
  CHECK(one.outcome.events > 100);
  for (auto table :
       {"meta", "node", "event", "metric", "note", "snapshot", "payload"}) {
    INFO(table);
    auto rows = contents(one, table);
    if (std::string_view{table} != "note")
      CHECK(rows.size() > 0);
    CHECK(rows == contents(two, table));
  }
}

TEST_CASE("causes precede their effects and match the send time",
          "[recording]") {
  auto clock = GENERATE("virtual", "real");
  temporary_folder folder;
  auto run = record(folder / "run.caps",
                    {fmt::format("clock.kind={}", clock), "link.latency=3ms",
                     "protocol.name=async_sgd"},
                    2);
  REQUIRE(run.end.text == "");
  std::map<int64_t, event_row> rows;
  std::set<std::string> kinds;
  for (const auto& event : events_of(run)) {
    INFO("event " << event.sequence << ", " << event.kind);
    REQUIRE(event.sequence == static_cast<int64_t>(rows.size()) + 1);
    kinds.insert(event.kind);
    if (event.cause) {
      const auto& cause = rows.at(*event.cause);
      REQUIRE(event.sent == cause.time);
      REQUIRE(event.time >= cause.time);
      // This also holds for messages that a node sends to itself.
      REQUIRE(cause.destination == event.source);
    } else {
      REQUIRE(event.kind == "start");
    }
    if (event.kind == "gradient")
      REQUIRE((event.staleness && *event.staleness >= 0 && event.loss));
    if (event.kind == "gradient_ready")
      REQUIRE((event.loss && event.norm && *event.norm > 0));
    rows[event.sequence] = event;
  }
  CHECK(kinds
        == std::set<std::string>{"start", "pull", "parameters", "gradient",
                                 "gradient_ready"});
  // A worker that adopts the parameters has the server's state digest.
  for (const auto& [sequence, event] : rows)
    if (event.kind == "parameters" && event.state)
      REQUIRE(rows.at(*event.cause).state.value_or(*event.state)
              == *event.state);
}

TEST_CASE("the recording level selects the recorded tables", "[recording]") {
  temporary_folder folder;
  auto level = [&](const std::string& name) {
    return record(folder / (name + ".caps"), {"recording.level=" + name}, 1);
  };
  auto metrics = level("metrics");
  CHECK(count(metrics, "event") == 0);
  CHECK(count(metrics, "snapshot") == 0);
  CHECK(count(metrics, "metric WHERE name = 'train_loss'") > 0);
  auto events = level("events");
  CHECK(count(events, "event") > 0);
  CHECK(count(events, "payload") == 0);
  // Three nodes, at the start and after each epoch.
  CHECK(count(events, "snapshot WHERE kind = 'parameters'") == 3 * (1 + 4));
  auto payloads = level("payloads");
  CHECK(count(payloads, "payload")
        == count(events, "event WHERE source >= 0 AND source <> destination"));
  CHECK(contents(events, "event") == contents(payloads, "event"));
  auto values = "(SELECT id, time, node, epoch, step, name, value FROM metric)";
  CHECK(contents(events, values) == contents(metrics, values));
}

TEST_CASE("payloads are recorded with elastic membership", "[recording]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps",
                    {"recording.level=payloads", "membership.elastic=true"}, 1);
  CHECK(count(run, "payload") > 0);
  CHECK(count(run, "event WHERE source >= 0 AND source <> destination AND "
                   "sequence NOT IN (SELECT sequence FROM payload)")
        == 0);
}

TEST_CASE("recording does not affect the results", "[recording]") {
  temporary_folder folder;
  auto settings = GENERATE(
    std::vector<std::string>{"link.latency=1ms", "link.message_loss=0.1",
                             "communication.timeout=40ms"},
    std::vector<std::string>{"protocol.name=async_sgd"});
  auto with = record(folder / "run.caps", settings, 2);
  settings.push_back("recording.level=off");
  auto without = record(folder / "none.caps", settings, 2);
  CHECK(with.weights == without.weights);
  CHECK(with.bytes_sent == without.bytes_sent);
  CHECK_FALSE(std::filesystem::exists(folder / "none.caps"));
}

TEST_CASE("snapshots match the digest of the last update", "[recording]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {}, 1);
  SQLite::Database file{run.file.string()};
  // With max, SQLite takes the other columns from the last update's row.
  SQLite::Statement rows{
    file, "SELECT s.bytes, e.state, max(e.sequence) FROM snapshot s JOIN event "
          "e ON e.destination = s.node AND e.sequence <= s.sequence WHERE "
          "e.state IS NOT NULL AND s.kind = 'parameters' GROUP BY s.id"};
  int found = 0;
  while (rows.executeStep()) {
    auto bytes = rows.getColumn(0).getString();
    CHECK(static_cast<int64_t>(tensor_digest(std::as_bytes(std::span{bytes})))
          == rows.getColumn(1).getInt64());
    ++found;
  }
  CHECK(found == 3 * 4);
}

TEST_CASE("a write error stops the recording but not the run", "[recording]") {
  temporary_folder folder;
  // Exceeding the file size limit emulates a full disk.
  std::signal(SIGXFSZ, SIG_IGN);
  rlimit before{};
  REQUIRE(getrlimit(RLIMIT_FSIZE, &before) == 0);
  auto limit = before;
  limit.rlim_cur = 200'000;
  REQUIRE(setrlimit(RLIMIT_FSIZE, &limit) == 0);
  auto run = record(folder / "run.caps",
                    {"recording.level=payloads", "training.epochs=300"}, 1);
  setrlimit(RLIMIT_FSIZE, &before);
  CHECK(run.end.text == "");
  CHECK(run.end.code == exit_code::success);
  INFO(run.outcome.failure);
  CHECK(run.outcome.failure.find("run.caps") != std::string::npos);
  CHECK(run.failures == std::vector<std::string>{run.outcome.failure});
  // The file contains exactly the committed events.
  CHECK(count(run, "event") == run.outcome.events);
  CHECK(count(run, "event")
        == SQLite::Database{run.file.string()}
             .execAndGet("SELECT events FROM seal ORDER BY id DESC LIMIT 1")
             .getInt64());
}

TEST_CASE("a full disk ends the recording and leaves room for the results",
          "[recording]") {
  temporary_folder folder;
  auto disk = folder / "disk";
  std::filesystem::create_directory(disk);
  if (mount("tmpfs", disk.c_str(), "tmpfs", 0, "size=6m") != 0) {
    report_skip("mounting a tmpfs requires root");
    return;
  }
  auto run = record(disk / "run.caps",
                    {"recording.level=payloads", "training.epochs=2000"}, 1);
  auto left = std::filesystem::space(disk).available;
  auto rows = count(run, "event");
  umount2(disk.c_str(), MNT_DETACH);
  CHECK(run.end.text == "");
  CHECK_THAT(run.outcome.failure, contains("the disk is nearly full"));
  CHECK(rows == run.outcome.events);
  CHECK(left > 2'000'000);
}

TEST_CASE("a missing directory fails only the recording", "[recording]") {
  temporary_folder folder;
  auto run = record(folder / "nowhere" / "run.caps", {}, 1);
  CHECK(run.end.code == exit_code::success);
  CHECK(run.outcome.failure.find("nowhere/run.caps") != std::string::npos);
}

TEST_CASE("node failures are recorded at every level", "[recording]") {
  auto level = GENERATE("metrics", "events");
  temporary_folder folder;
  auto run
    = record(folder / "run.caps",
             {fmt::format("recording.level={}", level), "link.message_loss=0.9",
              "communication.max_missed=0", "communication.timeout=5ms"},
             1);
  REQUIRE(run.end.code == exit_code::lost);
  auto notes = contents(run, "note");
  CHECK(std::ranges::any_of(notes, [&](const std::string& x) {
    return x.find("|failure|" + run.end.text + "|") != std::string::npos;
  }));
}

} // namespace recording_test
