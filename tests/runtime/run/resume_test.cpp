// End-to-end tests of resuming interrupted and killed runs.

#include "tests/support/catch.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/replay/fork.hpp"
#include "runtime/recording/store/prefix_copy.hpp"
#include "runtime/recording/store/recording_writer.hpp"
#include "tests/runtime/support/program.hpp"
#include "tests/runtime/support/recorded_run.hpp"
#include "tests/runtime/support/stored_snapshot.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <csignal>
#include <set>
#include <sstream>

namespace resume_test {

using namespace caps;
using namespace caps::test;

namespace {

namespace fs = std::filesystem;
using list = std::vector<std::string>;

/// Long enough to be killed mid-run, with periodic run snapshots.
const std::string some_epochs = tiny_scenario + R"([recording]
snapshot_every = 1
[link]
latency = "3ms"
)";

list settings_of(const list& x) {
  list result;
  for (const auto& setting : x)
    result.insert(result.end(), {"--set", setting});
  return result;
}

int64_t events_in(const fs::path& recording) {
  try {
    return recording_file{recording}.events();
  } catch (const error&) {
    return 0; // not created yet
  }
}

int64_t events_before_stop(const fs::path& recording) {
  recording_file file{recording};
  return last_before_stop(file);
}

/// Waits until the run has recorded `events` events or has exited.
void wait_for_events(process& run, const fs::path& recording, int64_t events) {
  REQUIRE(wait_until(
    [&] { return !run.running() || events_in(recording) >= events; }));
}

void kill_at(process& run, const fs::path& recording, int64_t events) {
  wait_for_events(run, recording, events);
  run.send_signal(SIGKILL);
  run.wait();
}

/// Modifies a finished run's output as if it had been killed after event
/// `last`.
void truncate_run(const fs::path& results, int64_t last) {
  auto file = results / "run.caps";
  auto whole = results / "whole.caps";
  fs::rename(file, whole);
  {
    recording_file original{whole};
    recording_metadata metadata;
    query meta{original, "SELECT key, value FROM meta WHERE key NOT IN "
                         "('ended', 'events', 'chain')"};
    while (meta.next())
      metadata.meta[meta.text(0)] = meta.text(1);
    query nodes{original, "SELECT id, role, name, neighbors FROM node"};
    while (nodes.next())
      metadata.nodes.push_back({static_cast<node_id>(*nodes.integer(0)),
                                nodes.text(1), nodes.text(2), nodes.text(3)});
    recording_writer writer{file, metadata};
    copy_recording_prefix(original, last, writer, [&] { writer.commit(); });
  }
  fs::remove(whole);
  fs::remove(results / "summary.json");
  for (const auto& entry : fs::directory_iterator{results})
    if (entry.path().extension() == ".safetensors")
      fs::remove(entry.path());
}

/// Returns the entries of files.txt that exist. A run that is killed at the
/// very end still lists all files that it might have written.
std::string existing_listed_files(const fs::path& folder) {
  std::istringstream names{read_text(folder / "files.txt")};
  std::string result;
  for (std::string name; std::getline(names, name);)
    if (fs::exists(folder / name))
      result += name + "\n";
  return result;
}

/// Returns a run's output by file name, without machine-dependent values.
std::map<std::string, std::string> results_in(const fs::path& folder) {
  std::map<std::string, std::string> result;
  if (fs::exists(folder / "checkpoints"))
    for (const auto& entry :
         fs::recursive_directory_iterator{folder / "checkpoints"})
      if (entry.path().extension() == ".safetensors")
        result[fs::relative(entry.path(), folder).string()]
          = read_text(entry.path());
  for (const auto& entry : fs::directory_iterator{folder}) {
    if (entry.is_directory())
      continue;
    auto name = entry.path().filename().string();
    auto ending = entry.path().extension();
    if (ending == ".tmp") // left by a kill during the last write
      continue;
    if (name == "metrics.csv")
      result[name] = csv_without(entry.path(), "wall_time");
    else if (name == "files.txt")
      result[name] = existing_listed_files(folder);
    else if (name == "log.txt" || ending == ".caps")
      result[name] = "there";
    else if (name != "summary.json")
      result[name] = read_text(entry.path());
  }
  auto summary = nlohmann::json::parse(read_text(folder / "summary.json"));
  for (auto key : {"wall_seconds", "startup_seconds", "steps_per_second",
                   "peak_memory_bytes", "threads"})
    summary.erase(key);
  summary["recording"].erase("bytes");
  result["summary.json"] = summary.dump(2);
  return result;
}

/// Checks that two runs have identical output, except for wall times.
/// @param was_stopped whether one has the run snapshot of a stop, which also
///   shifts the later ones
void check_same(const fs::path& one, const fs::path& other,
                bool was_stopped = false) {
  auto one_files = results_in(one);
  auto other_files = results_in(other);
  CHECK(one_files.size() >= 8);
  for (const auto& [name, content] : one_files) {
    INFO(name);
    CHECK(other_files[name] == content);
  }
  for (const auto& [name, content] : other_files) {
    INFO(name);
    CHECK(one_files.contains(name));
  }
  recorded_run a;
  a.file = one / "run.caps";
  recorded_run b;
  b.file = other / "run.caps";
  auto snapshots = was_stopped
                     ? "(SELECT sequence, node, step, epoch, kind FROM "
                       "snapshot WHERE kind IN ('parameters', 'buffers'))"
                     : "snapshot";
  for (auto table :
       {"meta", "node", "event", "metric", "note", snapshots, "payload"}) {
    INFO(table);
    CHECK(caps::test::contents(a, table) == caps::test::contents(b, table));
  }
}

/// Returns the contents of all files under a directory, by relative path.
std::map<std::string, std::string> bytes_in(const fs::path& folder) {
  std::map<std::string, std::string> result;
  for (const auto& entry : fs::recursive_directory_iterator{folder})
    if (entry.is_regular_file())
      result[fs::relative(entry.path(), folder).string()]
        = read_text(entry.path());
  return result;
}

/// Produces an uninterrupted reference run in "whole".
void make_reference_run(const cli_sandbox& sandbox, const list& settings) {
  REQUIRE(sandbox.train(settings_of(settings)).code == 0);
  fs::rename(sandbox / "out", sandbox / "whole");
}

void copy_reference_run(const cli_sandbox& sandbox) {
  fs::remove_all(sandbox / "out");
  fs::copy(sandbox / "whole", sandbox / "out", fs::copy_options::recursive);
}

} // namespace

TEST_CASE("resuming from any event reproduces the uninterrupted run",
          "[resume]") {
  auto settings = GENERATE_MATRIX(
    4, list{"training.epochs=6", "evaluation.rounds=3"},
    list{"training.epochs=6", "protocol.name=pdmm_sgd",
         "lr_schedule={kind='step', step_size=1, gamma=0.9}"},
    list{"training.epochs=6", "protocol.name=async_sgd",
         "optimizer.momentum=0.9", "compute.step_time_std=4ms"},
    list{"training.epochs=6", "protocol.name=choco_sgd",
         "link.message_loss=0.02", "communication.timeout=50ms"},
    list{"training.epochs=6", "membership.elastic=true",
         "communication.timeout=50ms",
         "fault=[{node=1, at='300ms', kind='crash'}]"});
  INFO(fmt::format("{}", fmt::join(settings, " ")));
  cli_sandbox sandbox{some_epochs};
  make_reference_run(sandbox, settings);
  auto events = events_in(sandbox / "whole/run.caps");
  for (auto tenths : {0, 3, 7, 10}) {
    auto last = events * tenths / 10;
    INFO(last << " of " << events);
    copy_reference_run(sandbox);
    truncate_run(sandbox / "out", last);
    auto got = sandbox.caps({"resume", "out", "--threads", "2"});
    INFO(got.err);
    REQUIRE(got.code == 0);
    auto resumes = contains("resuming from the run snapshot after event");
    if (tenths >= 7)
      CHECK_THAT(got.out, resumes);
    else if (tenths == 0)
      CHECK_THAT(got.out, contains("restarting from the beginning"));
    check_same(sandbox / "whole", sandbox / "out");
  }
}

TEST_CASE("resume neither prints nor retimes the restored rows", "[resume]") {
  cli_sandbox sandbox{some_epochs};
  make_reference_run(sandbox, {"training.epochs=6"});
  copy_reference_run(sandbox);
  truncate_run(sandbox / "out", events_in(sandbox / "whole/run.caps") * 6 / 10);
  // Pretend that each row took an hour. The run has 3 nodes and 6 epochs.
  std::string hourly = "wall_time\n";
  for (int row = 1; row <= 18; ++row)
    hourly += fmt::format("{}\n", 3600 * row);
  write_text(sandbox / "out/metrics.csv", hourly);
  auto got = sandbox.caps({"resume", "out"});
  REQUIRE(got.code == 0);
  CHECK_THAT(got.out, !contains("epoch 1/6") && contains("epoch 6/6"));
  std::vector<double> times;
  for (auto& row : read_csv(sandbox / "out/metrics.csv").rows)
    times.push_back(std::stod(row["wall_time"]));
  REQUIRE(times.size() == 18);
  CHECK(times[0] == 3600);
  CHECK(times[2] == 3 * 3600);
  CHECK(std::ranges::is_sorted(times));
  CHECK(times.back() < 17 * 3600); // the rows after the snapshot are new
}

TEST_CASE("a run can be killed and resumed repeatedly", "[resume]") {
  auto settings
    = GENERATE_MATRIX(2, list{"training.epochs=60", "protocol.name=choco_sgd"},
                      // The nodes are many epochs apart.
                      list{"training.epochs=60", "communication.mode=overlap",
                           "checkpoint.every=2", "checkpoint.best=true",
                           "node=[{id=2, slowdown=5}]"});
  cli_sandbox sandbox{some_epochs};
  make_reference_run(sandbox, settings);
  auto events = events_in(sandbox / "whole/run.caps");
  auto file = sandbox / "out/run.caps";
  {
    auto run = sandbox.start(settings_of(settings));
    kill_at(*run, file, events / 5);
  }
  auto reached = events_in(file);
  for (auto fifths : {2, 3}) {
    process_options options;
    options.folder = sandbox.path();
    process again{{program_path(), "resume", "out"}, options};
    kill_at(again, file, events * fifths / 5);
    // No recorded events are lost, although they may be in the backup.
    auto aside = sandbox / "out/earlier_results/run.caps";
    auto now = fs::exists(aside) ? events_in(aside) : events_in(file);
    CHECK(now >= reached);
    reached = now;
  }
  auto got = sandbox.caps({"resume", "out/run.caps"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  check_same(sandbox / "whole", sandbox / "out");
  CHECK_FALSE(fs::exists(sandbox / "out/earlier_results"));
}

TEST_CASE("a run killed just before its summary can be resumed", "[resume]") {
  cli_sandbox sandbox{some_epochs};
  make_reference_run(sandbox, {});
  fs::copy(sandbox / "whole", sandbox / "out");
  for (const auto* name : {"summary.json", "0.safetensors"})
    REQUIRE(fs::remove(sandbox / "out" / name));
  auto got = sandbox.caps({"resume", "out"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  check_same(sandbox / "whole", sandbox / "out");
}

TEST_CASE("an interrupted run resumes, and a finished run is left unchanged",
          "[resume]") {
  const list settings{"training.epochs=40", "checkpoint.every=1",
                      "checkpoint.best=true"};
  cli_sandbox sandbox{some_epochs};
  make_reference_run(sandbox, settings);
  auto events = events_in(sandbox / "whole/run.caps");
  auto run = sandbox.start(settings_of(settings));
  wait_for_events(*run, sandbox / "out/run.caps", events / 4);
  run->send_signal(SIGINT);
  if (run->wait().code != 130)
    return; // a fast machine
  CHECK_THAT(sandbox.caps({"check-recording", "out"}).out,
             contains("the run was interrupted"));
  auto before = bytes_in(sandbox / "out");
  REQUIRE(before.contains("0.safetensors"));
  auto reached = events_before_stop(sandbox / "out/run.caps");
  // An interrupt before the run has caught up leaves the output unchanged.
  {
    process_options options;
    options.folder = sandbox.path();
    process again{{program_path(), "resume", "out", "--from-start"}, options};
    REQUIRE(wait_until([&] {
      return !again.running()
             || fs::exists(sandbox / "out/earlier_results/files.txt");
    }));
    again.send_signal(SIGINT);
    auto got = again.wait();
    if (got.code == 130 && bytes_in(sandbox / "out") == before) {
      CHECK_THAT(got.err, contains("out is unchanged"));
    } else if (got.code == 130) { // the signal arrived after it had caught up
      CHECK_THAT(got.err, !contains("out is unchanged"));
      CHECK(events_before_stop(sandbox / "out/run.caps") >= reached);
    }
  }
  auto got = sandbox.caps({"resume", "out", "--json"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK(nlohmann::json::parse(got.out)["exit_code"] == 0);
  check_same(sandbox / "whole", sandbox / "out", /*was_stopped=*/true);
  auto whole = bytes_in(sandbox / "out");
  got = sandbox.caps({"resume", "out"});
  CHECK(got.code == 0);
  CHECK(got.out == "out/run.caps: the run has already finished\n");
  got = sandbox.caps({"resume", "out", "--json"});
  CHECK(nlohmann::json::parse(got.out)["ended"] == true);
  CHECK(bytes_in(sandbox / "out") == whole);
}

TEST_CASE("a corrupt recording resumes from its valid prefix or is rejected",
          "[resume]") {
  cli_sandbox sandbox{some_epochs};
  make_reference_run(sandbox, {"training.epochs=6"});
  auto events = events_in(sandbox / "whole/run.caps");
  copy_reference_run(sandbox);
  truncate_run(sandbox / "out", events * 9 / 10);
  auto file = sandbox / "out/run.caps";
  auto sound = read_text(file);
  auto check = [&](const std::string& bytes) {
    write_text(file, bytes);
    auto before = bytes_in(sandbox / "out");
    auto got = sandbox.caps({"resume", "out"});
    INFO(got.err);
    if (got.code == 0) {
      check_same(sandbox / "whole", sandbox / "out");
      fs::remove_all(sandbox / "out");
      copy_reference_run(sandbox);
      truncate_run(sandbox / "out", events * 9 / 10);
      return;
    }
    CHECK(got.code == 3);
    CHECK_THAT(got.err, starts_with("error: out/run.caps: "));
    CHECK(std::ranges::count(got.err, '\n') == 1);
    CHECK(bytes_in(sandbox / "out") == before);
  };
  for (auto part : matrix_cases(2, std::vector{0.0, 0.1, 0.55, 0.999})) {
    auto length = static_cast<size_t>(part * static_cast<double>(sound.size()));
    INFO("truncated to " << length << " bytes");
    check(sound.substr(0, length));
  }
  for (auto part :
       matrix_cases(4, std::vector{0.02, 0.2, 0.4, 0.6, 0.8, 0.97})) {
    auto bytes = sound;
    auto at = static_cast<size_t>(part * static_cast<double>(sound.size()));
    INFO("flipped a bit of byte " << at);
    bytes[at] = static_cast<char>(bytes[at] ^ 4);
    check(bytes);
  }
  for (size_t page :
       {6U, 8U}) { // the roots of the empty note and payload tables
    auto bytes = sound;
    INFO("changed the type of page " << page);
    bytes[(page - 1) * 8192] ^= 4;
    check(bytes);
  }
}

TEST_CASE("resume uses the events before a checksum mismatch", "[resume]") {
  cli_sandbox sandbox{some_epochs};
  make_reference_run(sandbox, {"training.epochs=6"});
  auto events = events_in(sandbox / "whole/run.caps");
  copy_reference_run(sandbox);
  SQLite::Database{(sandbox / "out/run.caps").string(), SQLite::OPEN_READWRITE}
    .exec(fmt::format("UPDATE event SET step = step + 1 WHERE sequence = {}",
                      events - 2));
  auto got = sandbox.caps({"resume", "out"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(got.err, contains(fmt::format(
                        "corrupt: event {}: checksum mismatch", events - 2)));
  check_same(sandbox / "whole", sandbox / "out");
}

TEST_CASE("resume rejects invalid input", "[resume]") {
  cli_sandbox sandbox;
  auto refusal = [&](const list& arguments, int code) {
    auto got = sandbox.caps(arguments);
    CHECK(got.code == code);
    CHECK(std::ranges::count(got.err, '\n') == 1);
    return got.err;
  };
  CHECK_THAT(refusal({"resume", "none"}, 2),
             contains("expected a run directory"));
  fs::create_directory(sandbox / "empty");
  CHECK_THAT(refusal({"resume", "empty"}, 3),
             contains("cannot resume without run.caps"));
  REQUIRE(sandbox.train().code == 0);
  truncate_run(sandbox / "out", 10);
  CHECK_THAT(refusal({"resume", "out", "--set", "training.epochs=9"}, 2),
             contains("use 'fork' instead"));
  fs::create_directory(sandbox / "alone");
  fs::copy_file(sandbox / "out/run.caps", sandbox / "alone/run.caps");
  CHECK_THAT(refusal({"resume", "alone"}, 2), contains("not a run directory"));
}

TEST_CASE("a killed real-clock run can be resumed", "[resume]") {
  auto [processes, settings] = GENERATE_MATRIX(
    3, table<std::string, list>(
         {{"1", {}},
          {"1", {"protocol.name=async_sgd", "optimizer.momentum=0.9"}},
          {"3", {}},
          {"3", {"protocol.name=pdmm_sgd"}},
          {"4", {"protocol.name=async_sgd"}}}));
  INFO(processes << " processes, " << fmt::format("{}", settings));
  cli_sandbox sandbox{some_epochs};
  auto arguments = settings_of(settings);
  arguments.insert(arguments.end(),
                   {"--clock", "real", "--processes", processes, "--set",
                    "training.epochs=150", "--set", "link.latency=1ms"});
  auto run = sandbox.start(arguments);
  REQUIRE(wait_for_log(sandbox / "out", "finished epoch 60"));
  std::string recording = "run.caps";
  if (processes != "1")
    recording = "part-" + processes + ".caps";
  REQUIRE(wait_for_stored_snapshot(sandbox / "out" / recording));
  auto others = children_of(run->pid());
  run->send_signal(SIGKILL);
  for (auto pid : others)
    kill(pid, SIGKILL);
  run->wait();
  auto got = sandbox.caps({"resume", "out"});
  INFO(got.out << got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(got.out, contains("resuming from the run snapshot after event"));
  auto again = sandbox.caps({"replay", "--verify", "out/run.caps"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
  // Every file has exactly one row per node and epoch.
  auto rows = read_csv(sandbox / "out/metrics.csv").rows;
  std::set<std::pair<std::string, std::string>> epochs;
  for (auto& row : rows)
    epochs.emplace(row["node"], row["epoch"]);
  CHECK(epochs.size() == rows.size());
  CHECK(rows.size() >= 150);
  recording_file file{sandbox / "out/run.caps"};
  query recorded{file, "SELECT count(*) FROM metric WHERE name = 'bytes_sent'"};
  REQUIRE(recorded.next());
  CHECK(recorded.integer(0) == std::ssize(rows));
  CHECK_THAT(sandbox.caps({"resume", "out"}).out,
             contains("has already finished"));
}

TEST_CASE("resume rejects an active run", "[resume]") {
  cli_sandbox sandbox{some_epochs};
  auto run = sandbox.start({"--set", "training.epochs=1000000"});
  wait_for_events(*run, sandbox / "out/run.caps", 100);
  auto got = sandbox.caps({"resume", "out"});
  CHECK(got.code == 1);
  CHECK(got.err
        == fmt::format("error: out: in use by process {}; wait for it to end, "
                       "or stop it\n",
                       run->pid()));
  run->send_signal(SIGKILL);
}

TEST_CASE("resume restarts a metrics-only run", "[resume]") {
  cli_sandbox sandbox;
  make_reference_run(sandbox, {"recording.level=metrics"});
  copy_reference_run(sandbox);
  truncate_run(sandbox / "out", 0);
  auto got = sandbox.caps({"resume", "out"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(got.out, contains("has no events")
                        && contains("restarting from the beginning"));
  check_same(sandbox / "whole", sandbox / "out");
}

} // namespace resume_test
