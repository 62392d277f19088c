// Going on with runs that were interrupted or killed. The program itself is
// run.

#include "tests/support/catch.hpp"

#include "runtime/recording/copied_start.hpp"
#include "runtime/recording/recording_writer.hpp"
#include "runtime/run_file/query.hpp"
#include "tests/runtime/support/program.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <nlohmann/json.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>
#include <set>
#include <sstream>

namespace resume_test {

using namespace caps;
using namespace caps::test;

namespace {

namespace fs = std::filesystem;
using list = std::vector<std::string>;

/// Long enough to be killed amid it, and with a state every now and then.
const std::string some_epochs = tiny_scenario + R"([recording]
snapshot_steps = 0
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
    return 0; // not there yet
  }
}

/// Waits until a run has recorded so many events, or has ended.
void wait_for_events(process& run, const fs::path& recording, int64_t events) {
  REQUIRE(wait_until(
    [&] { return !run.running() || events_in(recording) >= events; }));
}

void kill_at(process& run, const fs::path& recording, int64_t events) {
  wait_for_events(run, recording, events);
  run.send_signal(SIGKILL);
  run.wait();
}

/// Makes of the results of a whole run what one leaves that was killed when it
/// had recorded the event `last`.
void cut_off(const fs::path& results, int64_t last) {
  auto file = results / "run.caps";
  auto whole = results / "whole.caps";
  fs::rename(file, whole);
  {
    recording_file original{whole};
    recording_facts facts;
    query meta{original, "SELECT key, value FROM meta WHERE key NOT IN "
                         "('ended', 'events', 'chain')"};
    while (meta.next())
      facts.meta[meta.text(0)] = meta.text(1);
    query nodes{original, "SELECT id, role, name, neighbours FROM node"};
    while (nodes.next())
      facts.nodes.push_back({static_cast<node_id>(*nodes.integer(0)),
                             nodes.text(1), nodes.text(2), nodes.text(3)});
    recording_writer writer{file, facts};
    copy_start_of(original, last, writer, [&] { writer.commit(); });
  }
  fs::remove(whole);
  fs::remove(results / "summary.json");
  for (const auto& x : fs::directory_iterator{results})
    if (x.path().extension() == ".safetensors")
      fs::remove(x.path());
}

/// The names in the list of a folder's results that are there: one that is
/// killed at its very end still lists all that it might have written.
std::string names_there(const fs::path& folder) {
  std::istringstream names{read_text(folder / "files.txt")};
  std::string result;
  for (std::string name; std::getline(names, name);)
    if (fs::exists(folder / name))
      result += name + "\n";
  return result;
}

/// What a run leaves but for what depends on the machine, by name.
std::map<std::string, std::string> results_in(const fs::path& folder) {
  std::map<std::string, std::string> result;
  if (fs::exists(folder / "checkpoints"))
    for (const auto& x :
         fs::recursive_directory_iterator{folder / "checkpoints"})
      if (x.path().extension() == ".safetensors")
        result[fs::relative(x.path(), folder).string()] = read_text(x.path());
  for (const auto& x : fs::directory_iterator{folder}) {
    if (x.is_directory())
      continue;
    auto name = x.path().filename().string();
    auto ending = x.path().extension();
    if (ending == ".tmp") // of one that was killed while it wrote its last file
      continue;
    if (name == "metrics.csv")
      result[name] = csv_without(x.path(), "wall_time");
    else if (name == "files.txt")
      result[name] = names_there(folder);
    else if (name == "log.txt" || ending == ".caps")
      result[name] = "there";
    else if (name != "summary.json")
      result[name] = read_text(x.path());
  }
  auto summary = nlohmann::json::parse(read_text(folder / "summary.json"));
  for (auto key : {"wall_seconds", "startup_seconds", "steps_per_second",
                   "peak_memory_bytes"})
    summary.erase(key);
  summary["recording"].erase("bytes");
  result["summary.json"] = summary.dump(2);
  return result;
}

/// Checks that two runs have left the same, times of the machine aside.
void check_same(const fs::path& one, const fs::path& other) {
  auto xs = results_in(one);
  auto ys = results_in(other);
  CHECK(xs.size() >= 8);
  for (const auto& [name, content] : xs) {
    INFO(name);
    CHECK(ys[name] == content);
  }
  for (const auto& [name, content] : ys) {
    INFO(name);
    CHECK(xs.contains(name));
  }
  recorded_run a;
  a.file = one / "run.caps";
  recorded_run b;
  b.file = other / "run.caps";
  for (auto table :
       {"meta", "node", "event", "metric", "note", "snapshot", "payload"}) {
    INFO(table);
    CHECK(caps::test::contents(a, table) == caps::test::contents(b, table));
  }
}

/// All bytes of a folder, by name.
std::map<std::string, std::string> bytes_in(const fs::path& folder) {
  std::map<std::string, std::string> result;
  for (const auto& x : fs::recursive_directory_iterator{folder})
    if (x.is_regular_file())
      result[fs::relative(x.path(), folder).string()] = read_text(x.path());
  return result;
}

/// Makes a whole run, to compare with, in "whole".
void make_whole(const workshop& shop, const list& settings) {
  REQUIRE(shop.train(settings_of(settings)).code == 0);
  fs::rename(shop / "out", shop / "whole");
}

void copy_whole(const workshop& shop) {
  fs::remove_all(shop / "out");
  fs::copy(shop / "whole", shop / "out", fs::copy_options::recursive);
}

} // namespace

TEST_CASE("a run that was cut off anywhere comes to the same end", "[resume]") {
  auto settings
    = GENERATE(list{"training.epochs=6", "evaluation.rounds=3"},
               list{"training.epochs=6", "protocol.name=pdmm_sgd",
                    "schedule={kind='step', every=1, gamma=0.9}"},
               list{"training.epochs=6", "protocol.name=async_sgd",
                    "optimizer.momentum=0.9", "compute.step_time_std=4ms"},
               list{"training.epochs=6", "protocol.name=choco_sgd",
                    "link.drop=0.02", "communication.timeout=50ms"},
               list{"training.epochs=6", "membership.views=true",
                    "communication.timeout=50ms",
                    "fault=[{node=1, at='300ms', kind='crash'}]"});
  INFO(fmt::format("{}", fmt::join(settings, " ")));
  workshop shop{some_epochs};
  make_whole(shop, settings);
  auto events = events_in(shop / "whole/run.caps");
  auto has_views = settings[1] == "membership.views=true";
  for (auto tenths : {0, 3, 7, 10}) {
    auto last = events * tenths / 10;
    INFO(last << " of " << events);
    copy_whole(shop);
    cut_off(shop / "out", last);
    auto got = shop.caps({"resume", "out", "--threads", "2"});
    INFO(got.err);
    REQUIRE(got.code == 0);
    auto goes_on = contains("it goes on from its state after event");
    if (tenths >= 7 && !has_views)
      CHECK_THAT(got.out, goes_on);
    else if (tenths == 0 || has_views)
      CHECK_THAT(got.out, contains("starts again from its beginning"));
    check_same(shop / "whole", shop / "out");
  }
}

TEST_CASE("a run that is killed goes on, as often as it takes", "[resume]") {
  auto settings
    = GENERATE(list{"training.epochs=60", "protocol.name=choco_sgd"},
               // Nodes are far from each other in their epochs.
               list{"training.epochs=60", "communication.mode=overlap",
                    "checkpoint.every=2", "checkpoint.best=true",
                    "node=[{id=2, factor=5}]"});
  workshop shop{some_epochs};
  make_whole(shop, settings);
  auto events = events_in(shop / "whole/run.caps");
  auto file = shop / "out/run.caps";
  {
    auto run = shop.start(settings_of(settings));
    kill_at(*run, file, events / 5);
  }
  auto reached = events_in(file);
  for (auto fifths : {2, 3}) {
    process_options options;
    options.folder = shop.path();
    process again{{program_path(), "resume", "out"}, options};
    kill_at(again, file, events * fifths / 5);
    // Nothing of what there was is gone, if not all of it is here.
    auto aside = shop / "out/earlier_results/run.caps";
    auto now = fs::exists(aside) ? events_in(aside) : events_in(file);
    CHECK(now >= reached);
    reached = now;
  }
  auto got = shop.caps({"resume", "out/run.caps"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  check_same(shop / "whole", shop / "out");
  CHECK_FALSE(fs::exists(shop / "out/earlier_results"));
}

TEST_CASE("a run that was killed between its end and its summary goes on",
          "[resume]") {
  workshop shop{some_epochs};
  make_whole(shop, {});
  fs::copy(shop / "whole", shop / "out");
  for (const auto* name : {"summary.json", "0.safetensors"})
    REQUIRE(fs::remove(shop / "out" / name));
  auto got = shop.caps({"resume", "out"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  check_same(shop / "whole", shop / "out");
}

TEST_CASE("an interrupted run goes on, and then has ended", "[resume]") {
  const list settings{"training.epochs=40", "checkpoint.every=1",
                      "checkpoint.best=true"};
  workshop shop{some_epochs};
  make_whole(shop, settings);
  auto events = events_in(shop / "whole/run.caps");
  auto run = shop.start(settings_of(settings));
  wait_for_events(*run, shop / "out/run.caps", events / 4);
  run->send_signal(SIGINT);
  if (run->wait().code != 130)
    return; // a fast machine
  auto before = bytes_in(shop / "out");
  REQUIRE(before.contains("0.safetensors"));
  // Before it has caught up, an interrupt leaves everything as it was.
  {
    process_options options;
    options.folder = shop.path();
    process again{{program_path(), "resume", "out", "--from-start"}, options};
    REQUIRE(wait_until([&] {
      return !again.running()
             || fs::exists(shop / "out/earlier_results/files.txt");
    }));
    again.send_signal(SIGINT);
    auto got = again.wait();
    if (got.code == 130) {
      CHECK_THAT(got.err, contains("out is as before"));
      CHECK(bytes_in(shop / "out") == before);
    }
  }
  auto got = shop.caps({"resume", "out", "--json"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK(nlohmann::json::parse(got.out)["exit_code"] == 0);
  check_same(shop / "whole", shop / "out");
  auto whole = bytes_in(shop / "out");
  got = shop.caps({"resume", "out"});
  CHECK(got.code == 0);
  CHECK(got.out == "out/run.caps: the run has come to its end already\n");
  got = shop.caps({"resume", "out", "--json"});
  CHECK(nlohmann::json::parse(got.out)["ended"] == true);
  CHECK(bytes_in(shop / "out") == whole);
}

TEST_CASE("a damaged recording goes on from what is sound, or is refused",
          "[resume]") {
  workshop shop{some_epochs};
  make_whole(shop, {"training.epochs=6"});
  auto events = events_in(shop / "whole/run.caps");
  copy_whole(shop);
  cut_off(shop / "out", events * 9 / 10);
  auto file = shop / "out/run.caps";
  auto sound = read_text(file);
  auto check = [&](const std::string& bytes) {
    write_text(file, bytes);
    auto before = bytes_in(shop / "out");
    auto got = shop.caps({"resume", "out"});
    INFO(got.err);
    if (got.code == 0) {
      check_same(shop / "whole", shop / "out");
      fs::remove_all(shop / "out");
      copy_whole(shop);
      cut_off(shop / "out", events * 9 / 10);
      return;
    }
    CHECK(got.code == 3);
    CHECK_THAT(got.err, starts_with("error: out/run.caps: "));
    CHECK(std::ranges::count(got.err, '\n') == 1);
    CHECK(bytes_in(shop / "out") == before);
  };
  for (auto part : {0.0, 0.1, 0.55, 0.999}) {
    auto length = static_cast<size_t>(part * static_cast<double>(sound.size()));
    INFO("cut off after " << length << " bytes");
    check(sound.substr(0, length));
  }
  for (auto part : {0.02, 0.2, 0.4, 0.6, 0.8, 0.97}) {
    auto bytes = sound;
    auto at = static_cast<size_t>(part * static_cast<double>(sound.size()));
    INFO("flipped a bit of byte " << at);
    bytes[at] = static_cast<char>(bytes[at] ^ 4);
    check(bytes);
  }
}

TEST_CASE("the events before the damage count", "[resume]") {
  workshop shop{some_epochs};
  make_whole(shop, {"training.epochs=6"});
  auto events = events_in(shop / "whole/run.caps");
  copy_whole(shop);
  SQLite::Database{(shop / "out/run.caps").string(), SQLite::OPEN_READWRITE}
    .exec(fmt::format("UPDATE event SET step = step + 1 WHERE sequence = {}",
                      events - 2));
  auto got = shop.caps({"resume", "out"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(got.err, contains(fmt::format("damaged: event {}: its checksum",
                                           events - 2)));
  check_same(shop / "whole", shop / "out");
}

TEST_CASE("what cannot go on says why", "[resume]") {
  workshop shop;
  auto refusal = [&](const list& arguments, int code) {
    auto got = shop.caps(arguments);
    CHECK(got.code == code);
    CHECK(std::ranges::count(got.err, '\n') == 1);
    return got.err;
  };
  CHECK_THAT(refusal({"resume", "none"}, 2), contains("expected a folder"));
  fs::create_directory(shop / "empty");
  CHECK_THAT(refusal({"resume", "empty"}, 3), contains("no run.caps in it"));
  REQUIRE(shop.train().code == 0);
  cut_off(shop / "out", 10);
  CHECK_THAT(refusal({"resume", "out", "--set", "training.epochs=9"}, 2),
             contains("'fork' goes on otherwise"));
  fs::create_directory(shop / "alone");
  fs::copy_file(shop / "out/run.caps", shop / "alone/run.caps");
  CHECK_THAT(refusal({"resume", "alone"}, 2), contains("no results of a run"));
}

TEST_CASE("a killed run on the real clock goes on", "[resume]") {
  auto [processes, settings] = GENERATE(table<std::string, list>(
    {{"1", {}},
     {"1", {"protocol.name=async_sgd", "optimizer.momentum=0.9"}},
     {"3", {}},
     {"3", {"protocol.name=pdmm_sgd"}},
     {"4", {"protocol.name=async_sgd"}}}));
  INFO(processes << " processes, " << fmt::format("{}", settings));
  workshop shop{some_epochs};
  auto arguments = settings_of(settings);
  arguments.insert(arguments.end(),
                   {"--clock", "real", "--processes", processes, "--set",
                    "training.epochs=150", "--set", "link.latency=1ms"});
  auto run = shop.start(arguments);
  REQUIRE(log_says(shop / "out", "ends epoch 60"));
  auto others = children_of(run->pid());
  run->send_signal(SIGKILL);
  for (auto pid : others)
    kill(pid, SIGKILL);
  run->wait();
  auto got = shop.caps({"resume", "out"});
  INFO(got.out << got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(got.out, contains("it goes on from its state after event"));
  auto again = shop.caps({"replay", "--verify", "out/run.caps"});
  INFO(again.out << again.err);
  CHECK(again.code == 0);
  CHECK_THAT(again.out, contains("all as recorded"));
  // Each node tells of each epoch once, in all files.
  auto rows = read_csv(shop / "out/metrics.csv").rows;
  std::set<std::pair<std::string, std::string>> epochs;
  for (auto& row : rows)
    epochs.emplace(row["node"], row["epoch"]);
  CHECK(epochs.size() == rows.size());
  CHECK(rows.size() >= 150);
  recording_file file{shop / "out/run.caps"};
  query recorded{file, "SELECT count(*) FROM metric WHERE name = 'bytes_sent'"};
  REQUIRE(recorded.next());
  CHECK(recorded.integer(0) == std::ssize(rows));
  CHECK_THAT(shop.caps({"resume", "out"}).out, contains("to its end already"));
}

TEST_CASE("a run that goes on is left alone", "[resume]") {
  workshop shop{some_epochs};
  auto run = shop.start({"--set", "training.epochs=1000000"});
  wait_for_events(*run, shop / "out/run.caps", 100);
  auto got = shop.caps({"resume", "out"});
  CHECK(got.code == 1);
  CHECK(got.err
        == fmt::format("error: out/run.caps: process {} has it open: the run "
                       "may still be going on\n",
                       run->pid()));
  run->send_signal(SIGKILL);
}

TEST_CASE("a run of which metrics alone are recorded starts again",
          "[resume]") {
  workshop shop;
  make_whole(shop, {"recording.level=metrics"});
  copy_whole(shop);
  cut_off(shop / "out", 0);
  auto got = shop.caps({"resume", "out"});
  INFO(got.err);
  REQUIRE(got.code == 0);
  CHECK_THAT(got.out, contains("holds no events")
                        && contains("starts again from its beginning"));
  check_same(shop / "whole", shop / "out");
}

} // namespace resume_test
