#include "tests/support/catch.hpp"

#include "messages/base/random_stream.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "tests/runtime/support/program.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <iterator>
#include <thread>

namespace integrity_test {

using namespace caps;
using namespace caps::test;

namespace {

/// Returns the contents of all tables as text.
std::string contents(const std::filesystem::path& path) {
  recording_file file{path};
  std::string result;
  for (auto table : {"meta", "node", "event", "metric", "note", "snapshot",
                     "payload", "seal"}) {
    query rows{file, fmt::format("SELECT * FROM {} ORDER BY 1", table)};
    while (rows.next())
      for (int i = 0; i < rows.columns(); ++i)
        result += rows.is_null(i) ? "|" : "'" + rows.text(i) + "'";
  }
  return result;
}

recording_contents verified(const std::filesystem::path& path) {
  recording_file file{path};
  return check_integrity(file);
}

std::string problem_of(const std::filesystem::path& path) {
  try {
    verified(path);
  } catch (const data_error& e) {
    return e.what();
  }
  return "";
}

/// Applies `sql` to a copy of the recording and returns the verification error.
std::string problem_after(const recorded_run& run, const std::string& sql) {
  auto copy = run.file.string() + "-changed";
  std::filesystem::copy_file(run.file, copy,
                             std::filesystem::copy_options::overwrite_existing);
  SQLite::Database{copy, SQLite::OPEN_READWRITE}.exec(sql);
  return problem_of(copy);
}

} // namespace

TEST_CASE("recordings are intact at every level and on both clocks",
          "[integrity]") {
  auto clock = GENERATE("virtual", "real");
  auto level = GENERATE("metrics", "events", "payloads");
  temporary_folder folder;
  auto run = record(folder / "run.caps",
                    {fmt::format("clock.kind={}", clock),
                     fmt::format("recording.level={}", level),
                     "protocol.name=async_sgd"},
                    2);
  auto found = verified(run.file);
  CHECK(found.ended);
  CHECK(found.events == run.outcome.events);
  CHECK((found.events > 0) == (std::string_view{level} != "metrics"));
  CHECK((found.payloads > 0) == (std::string_view{level} == "payloads"));
  CHECK(found.metrics > 0);
  CHECK(found.transactions >= 2);
}

TEST_CASE("the check detects and locates every modification", "[integrity]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"recording.level=payloads"}, 1);
  auto problem = [&](const std::string& sql) {
    auto result = problem_after(run, sql);
    INFO(result);
    REQUIRE(result.find("run.caps-changed: corrupt: ") != std::string::npos);
    return result.substr(result.find("corrupt: "));
  };
  for (auto column : {"time", "source", "destination", "message", "step",
                      "version", "bytes", "digest", "node_step"})
    CHECK(problem(fmt::format("UPDATE event SET {0} = {0} + 1 WHERE sequence = "
                              "40",
                              column))
          == "corrupt: event 40: checksum mismatch");
  for (auto column : {"staleness", "state", "cause", "sent", "loss", "norm"})
    CHECK(problem(fmt::format("UPDATE event SET {0} = iif({0} IS NULL, 1, "
                              "NULL) WHERE sequence = 40",
                              column))
          == "corrupt: event 40: checksum mismatch");
  CHECK_THAT(problem("UPDATE event SET wall = wall + 1 WHERE sequence = 40"),
             contains("in the wall times"));
  CHECK(problem("DELETE FROM event WHERE sequence = 40")
        == "corrupt: event 40: row is missing");
  CHECK_THAT(problem("DELETE FROM event WHERE sequence > 100"),
             contains("event 101: row is missing"));
  CHECK(problem("UPDATE metric SET value = value + 1 WHERE id = 7")
        == "corrupt: metric 7: checksum mismatch");
  CHECK_THAT(problem("DELETE FROM metric WHERE id > 7"),
             contains("metric 8: row is missing"));
  CHECK(problem("UPDATE snapshot SET bytes = zeroblob(56) WHERE id = 2")
        == "corrupt: snapshot 2: checksum mismatch");
  CHECK_THAT(problem("UPDATE payload SET node = 1 - node"),
             contains("payload "));
  CHECK_THAT(problem("UPDATE meta SET value = 'x' WHERE key = 'scenario'"),
             contains("meta or node"));
  CHECK_THAT(problem("UPDATE node SET role = 'worker' WHERE id = 1"),
             contains("meta or node"));
  CHECK_THAT(problem("DELETE FROM seal WHERE id = 1"), contains("seal 1"));
  CHECK_THAT(problem("DELETE FROM seal WHERE id > 1"), contains("corrupt"));
  CHECK_THAT(problem("INSERT INTO note VALUES(1, 1, 0, 0, 'note', 'x', 0)"),
             contains("note 1"));
  CHECK(problem("PRAGMA application_id = 7")
        == "corrupt: the header has application id 0x7, expected 0x43615053");
  CHECK(
    problem("PRAGMA user_version = 1")
    == "corrupt: the header has schema version 1, but the meta table has 15");
}

TEST_CASE("a recording with a modified schema is rejected", "[integrity]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {}, 1);
  for (auto sql :
       {"CREATE VIEW more AS SELECT 1", "CREATE TABLE more(x)",
        "CREATE TRIGGER more AFTER INSERT ON note BEGIN DELETE FROM node; END",
        "CREATE INDEX more ON event(kind)",
        "ALTER TABLE note ADD COLUMN more TEXT"}) {
    INFO(sql);
    CHECK_THAT(problem_after(run, sql), contains("not a recording"));
  }
  CHECK_THAT(problem_after(run, "UPDATE meta SET value = '2' WHERE key = "
                                "'schema'"),
             contains("unsupported recording schema 2"));
}

TEST_CASE("bit flips and truncation are detected or harmless", "[integrity]") {
  // Set CAPS_FLIPS=10000 for more flips.
  auto wanted = std::getenv("CAPS_FLIPS");
  auto flips = wanted != nullptr ? std::atoi(wanted) : 500;
  cli_sandbox folder;
  auto file = folder / "run.caps";
  if (GENERATE(true, false)) {
    record(file, {"recording.level=payloads", "training.epochs=20"}, 1);
  } else { // merged from parts
    REQUIRE(
      folder.train({"--processes", "3", "--set", "recording.level=payloads"})
        .code
      == 0);
    file = folder / "out" / "run.caps";
  }
  auto pristine = read_text(file);
  auto expected = contents(file);
  random_stream stream{20};
  auto changed = folder / "changed.caps";
  int harmless = 0;
  for (int i = 0; i < flips; ++i) {
    auto bytes = pristine;
    auto at = stream.below(bytes.size());
    auto bit = stream.below(8);
    auto cut = i % 10 == 9;
    INFO((cut ? "cut at " : "flipped at ") << at << ", bit " << bit);
    if (cut)
      bytes.resize(at);
    else
      bytes[at] = static_cast<char>(bytes[at] ^ (1 << bit));
    write_text(changed, bytes);
    try {
      verified(changed);
      REQUIRE(contents(changed) == expected);
      ++harmless;
    } catch (const error& e) {
      REQUIRE(std::string{e.what()}.find("changed.caps") != std::string::npos);
    }
  }
  // Flips in unused space of database pages, for example.
  CHECK(harmless < flips / 2);
}

TEST_CASE("a killed run leaves a valid recording", "[integrity]") {
  temporary_folder folder;
  auto out = folder / "out";
  auto scenario = folder / "endless.toml";
  write_text(scenario, R"(
nodes.count = 4
data.name = "least_squares"
model.name = "least_squares"
training.epochs = 1000000
)");
  auto child = fork();
  if (child == 0) {
    auto nothing = open("/dev/null", O_RDWR);
    dup2(nothing, 1);
    dup2(nothing, 2);
    execl(CAPS_RUNTIME_PROGRAM, CAPS_RUNTIME_PROGRAM, "--scenario",
          scenario.c_str(), "--out", out.c_str(), "--threads", "1", nullptr);
    _exit(127);
  }
  // Wait until some transactions are written.
  std::error_code ignored;
  for (int i = 0; i < 600; ++i) {
    if (std::filesystem::file_size(out / "run.caps-wal", ignored) > 1'000'000
        && !ignored)
      break;
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
  kill(child, SIGKILL);
  int status = 0;
  waitpid(child, &status, 0);
  REQUIRE(WIFSIGNALED(status));
  REQUIRE(std::filesystem::exists(out / "run.caps-wal"));
  auto found = verified(out / "run.caps");
  CHECK_FALSE(found.ended);
  CHECK(found.events > 1000);
  CHECK(found.transactions >= 2);
}

} // namespace integrity_test
