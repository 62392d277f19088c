// Tests the viewer's JSON API.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/recording/format/fork_parent.hpp"
#include "runtime/reporting/viewer/viewer_api.hpp"
#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

#include <SQLiteCpp/Database.h>
#include <fmt/format.h>

#include <cmath>
#include <thread>

namespace viewer_api_test {

using namespace caps;
using namespace caps::test;
using json = nlohmann::ordered_json;

namespace {

constexpr int64_t ms = 1'000'000;

/// A ring of 4 steps; see `make_ring`.
struct fixture {
  fixture() {
    make_ring(made, 4);
    made.commit();
  }

  json ask(const std::string& endpoint_name, const std::string& request_body) {
    if (!api) {
      shown.recordings.insert(shown.recordings.begin(), made.file());
      api.emplace(shown, canceled);
    }
    // As the page receives it: NaN becomes null.
    return json::parse(json_line(
      api->answer(endpoint_name, nlohmann::json::parse(request_body))));
  }

  json spans_of(size_t node) {
    return ask("lanes", R"({"from": 0, "to": 42000000,
                            "columns": 400})")["lanes"][node]["spans"];
  }

  std::string refusal(const std::string& endpoint_name,
                      const std::string& request_body) {
    try {
      ask(endpoint_name, request_body);
    } catch (const input_error& e) {
      return e.what();
    }
    return "not refused";
  }

  synthetic_recording made;
  /// Options with additional recordings.
  viewer_api::options shown{{}};
  std::atomic<bool> canceled{false};
  std::optional<viewer_api> api;
};

} // namespace

TEST_CASE_METHOD(fixture, "the run endpoint returns an overview",
                 "[viewer_api]") {
  made.meta("scenario_name", "ring");
  made.commit();
  CHECK(ask("recordings", "{}")["recordings"][0]["name"] == "ring");
  auto run = ask("run", "{}");
  CHECK(run["events"] == 39);
  CHECK(run["end"] == 42 * ms);
  CHECK(run["pace"] == 10 * ms);
  CHECK(run["nodes"].size() == 3);
  CHECK(run["ended"] == nullptr);
  CHECK(run["problem"] == "");
  // Edge 0 -> 1: one 40-byte message per step, with a latency of 2 ms.
  CHECK(run["edges"][0] == json({0, 1, 4, 160, 2 * ms}));
  CHECK(run["metrics"][0] == "test_loss");
}

TEST_CASE_METHOD(fixture, "lanes show node activity", "[viewer_api]") {
  auto lanes = ask("lanes", R"({"from": 0, "to": 42000000, "nodes": [1, 0, 7],
                                "columns": 400})")["lanes"];
  REQUIRE(lanes.size() == 2);
  CHECK(lanes[0]["node"] == 1);
  // Four consecutive gradients, then idle time.
  REQUIRE(lanes[0]["spans"].size() == 5);
  CHECK(lanes[0]["spans"][1]
        == json({10 * ms, 20 * ms, node_activity::computing, -1}));
  CHECK(lanes[0]["spans"][4]
        == json({40 * ms, 42 * ms, node_activity::idle, -1}));
  auto shades = ask("lanes", R"({"from": 0, "to": 42000000,
                                 "columns": 7})")["lanes"][0]["shades"];
  CHECK(shades == "ZZZZZZZ");
}

TEST_CASE_METHOD(fixture, "a wait for a message in flight names its sender",
                 "[viewer_api]") {
  // Node 0 starts its third gradient only after the message from node 2.
  made.execute("UPDATE event SET cause = 20, sent = 22000000 WHERE sequence = "
               "22");
  made.commit();
  auto spans = spans_of(0);
  CHECK(spans[2] == json({20 * ms, 22 * ms, node_activity::transfer, 2}));
  auto moment = ask("moment", R"({"event": 17, "metric": "loss"})");
  CHECK(moment["time"] == 22 * ms);
  // Node 0 waits for that message, has been at step 2 since #13, and has two
  // incoming messages in flight.
  CHECK(moment["nodes"][0] == json({node_activity::transfer, 2, 2, 2, 13}));
  CHECK(moment["values"] == json({0.5, 0.5, 0.5}));
  CHECK(ask("moment", R"({"event": 20})")["nodes"][0][0]
        == node_activity::computing);
  CHECK(ask("moment", R"({"time": 11000000})")["event"] == 6);
  CHECK(ask("moment", "{}")["event"] == nullptr);
}

TEST_CASE_METHOD(fixture, "failed nodes are shown as down until they rejoin",
                 "[viewer_api]") {
  made.execute("UPDATE event SET kind = 'down', state = NULL WHERE sequence = "
               "14");
  made.commit();
  auto spans = spans_of(1);
  CHECK(spans[2] == json({20 * ms, 22 * ms, node_activity::down, -1}));
}

TEST_CASE_METHOD(fixture, "a wait is traced through timers", "[viewer_api]") {
  // As in a launched program: the message from node 1 sets a timer.
  made.execute(
    "UPDATE event SET kind = 'timer', source = 0, cause = 18 WHERE "
    "sequence = 20; UPDATE event SET cause = 20 WHERE sequence = 22");
  made.commit();
  CHECK(spans_of(0)[2] == json({20 * ms, 22 * ms, node_activity::transfer, 1}));
}

TEST_CASE_METHOD(fixture, "the spread has the latest value of each live node",
                 "[viewer_api]") {
  // The nodes report in turn, and node 2 is down from 20 to 22 ms.
  made.execute("UPDATE event SET kind = 'down' WHERE sequence = 15");
  made.metric(3, 1 * ms, 0, 1, "score", 1);
  made.metric(3, 2 * ms, 1, 1, "score", 2);
  made.metric(3, 3 * ms, 2, 1, "score", 9);
  made.metric(3, 4 * ms, 0, 2, "score", 3);
  made.metric(15, 21 * ms, 1, 2, "score", 4);
  made.commit();
  auto spread = ask("curves", R"({"metric": "score", "from": 0, "to": 42000000,
                                  "columns": 100})")["spread"];
  CHECK(spread["low"] == json({1, 1, 1, 2, 3}));
  CHECK(spread["middle"] == json({1, 1.5, 4, 14.0F / 3, 3.5}));
  CHECK(spread["high"] == json({1, 2, 9, 9, 4}));
}

TEST_CASE_METHOD(fixture, "the spread of a score waits for all live nodes",
                 "[viewer_api]") {
  // Node 2 is down from 20 to 22 ms.
  made.execute("UPDATE event SET kind = 'down' WHERE sequence = 15");
  made.metric(3, 1 * ms, 0, 1, "val_f1", 1);
  made.metric(3, 2 * ms, 1, 1, "val_f1", 2);
  made.metric(15, 21 * ms, 0, 2, "val_f1", 4);
  made.metric(24, 31 * ms, 2, 1, "val_f1", 9);
  made.commit();
  auto spread = ask("curves", R"({"metric": "val_f1", "from": 0, "to": 42000000,
                                  "columns": 100})")["spread"];
  CHECK(spread["middle"] == json::parse("[null, null, 3, 5]"));
}

TEST_CASE_METHOD(fixture, "nodes in lockstep have one mean per evaluation",
                 "[viewer_api]") {
  for (int node = 0; node < 3; ++node) {
    made.metric(3, 1 * ms, node, 1, "val_f1", 1);
    made.metric(24, 41 * ms + node * 30'000, node, 2, "val_f1", 4);
  }
  made.commit();
  auto spread = ask("curves", R"({"metric": "val_f1", "from": 0, "to": 42000000,
                                  "columns": 2000})")["spread"];
  CHECK(spread["middle"] == json::parse("[1, null, null, 4]"));
}

TEST_CASE_METHOD(fixture, "the mean of a column has its declared weights",
                 "[viewer_api]") {
  made.metric(3, 1 * ms, 0, 1, "train_loss", 1);
  made.metric(3, 1 * ms, 0, 1, "train_samples", 30);
  made.metric(3, 2 * ms, 1, 1, "train_loss", 5);
  made.metric(3, 2 * ms, 1, 1, "train_samples", 10);
  made.commit();
  auto spread = ask("curves", R"({"metric": "train_loss", "from": 0,
                                  "to": 42000000, "columns": 100})")["spread"];
  CHECK(spread["middle"] == json::parse("[null, 2]"));
}

TEST_CASE_METHOD(fixture, "fields that no event has are not offered",
                 "[viewer_api]") {
  made.execute("UPDATE event SET loss = NULL, norm = NULL");
  made.commit();
  CHECK(
    ask("run", "{}")["metrics"]
    == json({"test_loss", "staleness", "bytes", "waited", "mean_distance"}));
}

TEST_CASE_METHOD(fixture, "traffic is limited to the requested range and count",
                 "[viewer_api]") {
  auto all = ask("traffic", R"({"from": 11000000, "to": 11000001,
                                "limit": 100})");
  // Only the six messages of the first step are in flight.
  CHECK(all["whole"] == true);
  REQUIRE(all["events"].size() == 6);
  CHECK(all["events"][0] == json({7, 2, 0, 1, 10 * ms, 12 * ms, 4}));
  auto some = ask("traffic", R"({"from": 0, "to": 42000000, "limit": 8})");
  CHECK(some["whole"] == false);
  CHECK(some["total"] == 39);
  CHECK(some["messages"] == 24);
  CHECK(some["events"].size() == 8);
}

TEST_CASE_METHOD(fixture, "curves are downsampled to the requested width",
                 "[viewer_api]") {
  auto loss = ask("curves", R"({"metric": "loss", "from": 0, "to": 42000000,
                                "columns": 1000})");
  CHECK(loss["times"] == json({10 * ms, 20 * ms, 30 * ms, 40 * ms}));
  REQUIRE(loss["curves"].size() == 3);
  CHECK(loss["curves"][2]["values"][1] == 0.5);
  CHECK(loss["spread"]["middle"][3] == 0.25);
  auto two = ask("curves", R"({"metric": "loss", "from": 0, "to": 42000000,
                               "columns": 2, "nodes": [1]})");
  CHECK(two["times"] == json({20 * ms, 40 * ms}));
  REQUIRE(two["curves"].size() == 1);
  CHECK(two["curves"][0]["values"][0] == 0.75);
  auto metric = ask("curves", R"({"metric": "test_loss", "from": 0,
                                  "to": 42000000, "columns": 100})");
  CHECK(metric["times"] == json({22 * ms, 42 * ms}));
}

TEST_CASE_METHOD(fixture, "curves list non-finite values separately",
                 "[viewer_api]") {
  // Node 1 abandons a step, and node 0 diverges.
  made.execute("UPDATE event SET loss = NULL WHERE sequence IN (14, 22)");
  made.execute("INSERT INTO note VALUES(99, 22, 0, 0, 'failure', 'node 0 "
               "diverged', 0)");
  made.execute("UPDATE metric SET value = NULL WHERE time > 30000000");
  made.commit();
  auto curves = [&](const char* metric) {
    json request{
      {"metric", metric}, {"from", 0}, {"to", 42 * ms}, {"columns", 100}};
    return ask("curves", request.dump());
  };
  CHECK(curves("loss")["non_finite"] == json::array({{30 * ms, 0, 22}}));
  CHECK(curves("loss")["curves"][0]["values"][2] == nullptr);
  CHECK(curves("test_loss")["times"] == json::array({22 * ms}));
  CHECK(curves("test_loss")["non_finite"][0][0] == 42 * ms);
}

TEST_CASE_METHOD(fixture, "derived metrics are available", "[viewer_api]") {
  for (int node : {0, 1, 2}) {
    std::vector<float> all(5, static_cast<float>(node));
    made.snapshot(39, node, 4, "parameters", all, 2);
  }
  made.commit();
  auto waited = ask("moment", R"({"event": 39, "metric": "waited"})")["values"];
  CHECK(waited[0] == nullptr);
  // Five parameters each, all 0, 1 or 2.
  auto apart
    = ask("moment", R"({"event": 39, "metric": "mean_distance"})")["values"];
  CHECK(apart[0].get<double>() == Approx(std::sqrt(5)));
  CHECK(apart[1] == 0);
}

TEST_CASE_METHOD(fixture, "debugger commands run from any position",
                 "[viewer_api]") {
  CHECK(ask("command", R"({"event": 5, "line": "step 2"})")["position"] == 7);
  auto until = ask("command", R"({"event": 7, "line": "until staleness = 2"})");
  CHECK(until["position"] == 25);
  CHECK(until["answer"]["event"]["kind"] == "parameters");
  CHECK_THAT(until["text"].get<std::string>(), contains("#25"));
  auto words = ask("words", R"({"line": "until stal"})")["words"];
  CHECK(words == json::array({"staleness"}));
  CHECK(ask("words", R"({"line": "exp"})")["words"].empty());
}

TEST_CASE_METHOD(fixture, "a live run is followed to its end", "[viewer_api]") {
  // Emulate an active run: WAL mode, with the last events missing.
  SQLite::Database run{made.file().string(), SQLite::OPEN_READWRITE};
  run.exec("PRAGMA journal_mode = WAL; CREATE TEMP TABLE later AS SELECT * "
           "FROM event WHERE sequence > 21; DELETE FROM event WHERE sequence > "
           "21");
  CHECK(ask("run", "{}")["events"] == 21);
  CHECK(ask("command", R"({"event": 21, "line": "step"})")["position"] == 21);
  ask("command", R"({"event": 20, "line": "mark here"})");
  ask("command", R"({"event": 20, "line": "break sequence = 30"})");
  run.exec("INSERT INTO event SELECT * FROM later");
  auto& seen = api->run(0);
  CHECK(seen.load_more() == viewed_run::progress::reading);
  seen.load_more();
  CHECK(ask("growth", "{}")["events"] == 39);
  CHECK(ask("moment", R"({"event": 38})")["event"] == 38);
  seen.refresh_debugger();
  CHECK(ask("command", R"({"event": 21, "line": "step"})")["position"] == 22);
  CHECK(ask("command", R"({"event": 0, "line": "continue"})")["position"]
        == 30);
  // The WAL file is merged once all readers have closed the recording.
  run.exec("INSERT INTO meta VALUES('ended', '{}')");
  std::thread writer{[&] {
    while (run.tryExec("PRAGMA journal_mode = DELETE") != SQLite::OK)
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }};
  std::thread walker{[&] { seen.refresh_debugger(); }};
  seen.load_more();
  walker.join();
  writer.join();
  CHECK_FALSE(std::filesystem::exists(made.file().string() + "-wal"));
  CHECK(ask("run", "{}")["events"] == 39);
  CHECK(ask("command", R"({"event": 0, "line": "goto here"})")["position"]
        == 20);
}

TEST_CASE_METHOD(fixture, "a live run stays live while new events load",
                 "[viewer_api]") {
  using enum viewed_run::progress;
  SQLite::Database run{made.file().string(), SQLite::OPEN_READWRITE};
  run.exec("PRAGMA journal_mode = WAL; CREATE TEMP TABLE later AS SELECT * "
           "FROM event WHERE sequence > 21; DELETE FROM event WHERE sequence > "
           "21");
  viewer_hooks hooks;
  viewed_run seen{made.file(), hooks, canceled, std::chrono::minutes{1}, true};
  while (seen.load_more() == reading)
    CHECK(seen.state() == reading);
  run.exec("INSERT INTO event SELECT * FROM later");
  CHECK(seen.load_more() == reading);
  CHECK(seen.state() == growing);
}

TEST_CASE_METHOD(fixture, "a recording opened as its run ends is finalized",
                 "[viewer_api]") {
  SQLite::Database run{made.file().string(), SQLite::OPEN_READWRITE};
  run.exec("PRAGMA journal_mode = WAL; INSERT INTO meta VALUES('ended', '{}')");
  live_recording seen{made.file(), canceled, true};
  REQUIRE(seen.is_live());
  std::jthread writer{[&](const std::stop_token& stop) {
    while (!stop.stop_requested()
           && run.tryExec("PRAGMA journal_mode = DELETE") != SQLite::OK)
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }};
  seen.poll();
  CHECK_FALSE(seen.is_live());
  CHECK_FALSE(std::filesystem::exists(made.file().string() + "-wal"));
}

TEST_CASE_METHOD(fixture, "the layers endpoint returns per-layer statistics",
                 "[viewer_api]") {
  auto end = ask("layers", R"({"event": 39, "node": 1, "layer": "a"})");
  CHECK(end["exact"] == true);
  REQUIRE(end["layers"].size() == 2);
  auto layer = end["layers"][0];
  CHECK(layer["name"] == "a");
  CHECK(layer["norm"].get<double>() == Approx(2 * std::sqrt(3)));
  CHECK(layer["values"] == json({2, 2, 2}));
  CHECK(layer["histogram"][0] == 3);
  CHECK_FALSE(end["layers"][1].contains("values"));
  auto to = ask("layers",
                R"({"event": 39, "node": 1, "to": {"event": 39, "node": 0}})");
  CHECK(to["layers"][1]["distance"].get<double>() == Approx(std::sqrt(2)));
  auto mean = ask("layers", R"({"event": 39, "node": 2, "of": "mean"})");
  CHECK(mean["layers"][1]["distance"].get<double>() == Approx(std::sqrt(2)));
  auto before = ask("layers", R"({"event": 5, "node": 2})");
  CHECK(before["event"] == 3);
  CHECK_THAT(refusal("layers", R"({"event": 5, "node": 2, "kind": "grad"})"),
             contains("snapshots contain only weights and buffers"));
  CHECK_THAT(refusal("layers", R"({"event": 5, "node": 3})"),
             contains("from 0 to 2"));
}

TEST_CASE_METHOD(fixture, "the first divergence of two runs is found",
                 "[viewer_api]") {
  synthetic_recording other, same;
  for (auto x : {&other, &same})
    make_ring(*x, 4);
  other.execute("UPDATE event SET loss = 9 WHERE sequence = 22");
  for (auto recording : {&other, &same}) {
    recording->commit();
    shown.recordings.push_back(recording->file());
  }
  auto apart = ask("apart", R"({"other": 1})");
  CHECK(apart["event"] == 22);
  CHECK(apart["time"] == 30 * ms);
  CHECK(ask("apart", R"({"other": 2})")["event"] == nullptr);
}

TEST_CASE_METHOD(fixture, "a fork is added to the list of recordings",
                 "[viewer_api]") {
  CHECK_THAT(refusal("fork", R"({"event": 9, "settings": []})"),
             contains("only in `caps_runtime viewer`"));
  synthetic_recording fork;
  make_ring(fork, 2);
  fork.commit();
  api.reset();
  shown.recordings.clear();
  shown.helpers.fork = [&](const std::filesystem::path& from, int64_t after,
                           const std::vector<std::string>& settings) {
    CHECK(from == made.file());
    CHECK(after == 9);
    CHECK(settings == std::vector<std::string>{"link.message_loss=0.5"});
    return fork.file();
  };
  auto made_one
    = ask("fork", R"({"event": 9, "settings": ["link.message_loss=0.5"]})");
  CHECK(made_one["recording"] == 1);
  CHECK(ask("run", R"({"recording": 1})")["events"] == 21);
  CHECK(ask("recordings", "{}")["recordings"].size() == 2);
  CHECK_THAT(
    refusal("fork", R"({"event": 9, "settings": "link.message_loss=1"})"),
    contains("expected an array"));
}

TEST_CASE_METHOD(fixture, "a fork opens its parent and no other file",
                 "[viewer_api]") {
  synthetic_recording parent, unrelated;
  for (auto recording : {&parent, &unrelated}) {
    make_ring(*recording, 4);
    recording->commit();
  }
  // The same scenario, run at another time.
  unrelated.execute("UPDATE event SET wall = wall + 1");
  unrelated.commit();
  recording_file file{parent.file()};
  auto genuine
    = json::parse(describe_parent(file, 13, made.file().parent_path()));
  auto recordings = [&](const json& meta) {
    api.reset();
    shown.recordings.clear();
    made.meta("parent", meta.dump());
    made.commit();
    return ask("recordings", "{}")["recordings"];
  };
  auto both = recordings(genuine);
  REQUIRE(both.size() == 2);
  CHECK(both[0]["fork"]["parent"] == 1);
  CHECK(both[0]["fork"]["time"] == 20 * ms);
  CHECK(both[1]["fork"] == nullptr);
  for (const auto& path : {unrelated.file().string(), std::string{"gone.caps"},
                           std::string{"/etc/passwd"}, std::string{"."}}) {
    auto forged = genuine;
    forged["path"] = path;
    auto alone = recordings(forged);
    CHECK(alone.size() == 1);
    CHECK(alone[0]["fork"]["parent"] == nullptr);
  }
  CHECK(recordings({{"path", 1}})[0]["fork"] == nullptr);
}

TEST_CASE_METHOD(fixture, "viewer commands are sandboxed", "[viewer_api]") {
  auto target = made / "stolen";
  for (const auto& line :
       {"export metrics " + target.string(),
        "plot loss --png " + target.string(), std::string{"exact on"},
        std::string{"bisect norm(0) > 1"}, std::string{"quit"}})
    CHECK_THAT(refusal("command", json::object({{"line", line}}).dump()),
               contains("is not available in the viewer"));
  CHECK_FALSE(std::filesystem::exists(target));
  // The debugger's SQL restrictions apply here too.
  for (std::string condition :
       {"1) UNION SELECT value FROM meta --", "(SELECT count(*) FROM payload)",
        "load_extension('x')", "randomblob(1000000000)"})
    CHECK_THAT(
      refusal("command", json::object({{"line", "until " + condition}}).dump()),
      starts_with("until: "));
}

TEST_CASE_METHOD(fixture, "request parameters are validated", "[viewer_api]") {
  CHECK(refusal("lanes", R"({"from": 0, "to": 0, "columns": 9})")
        == "'to': expected an integer from 1 to 9007199254740991");
  CHECK_THAT(refusal("lanes", R"({"from": 0, "to": 9,
                                  "columns": 1e9})"),
             contains("'columns': expected an integer"));
  CHECK(refusal("lanes", R"({"columns": 9})") == "'from' is missing");
  CHECK(refusal("run", "[]") == "the request must be a JSON object");
  CHECK_THAT(refusal("run", R"({"recording": 1})"), contains("from 0 to 0"));
  CHECK_THAT(refusal("run", R"({"recording": "../../etc/passwd"})"),
             contains("from 0 to 0"));
  CHECK_THAT(
    refusal("command", json::object({{"line", std::string(5000, 'x')}}).dump()),
    contains("at most 4000 bytes"));
  CHECK_THAT(refusal("curves", R"({"metric": "nothing", "from": 0, "to": 9,
                                   "columns": 9})"),
             contains("unknown metric 'nothing'"));
}

TEST_CASE_METHOD(fixture, "the valid prefix of a corrupt recording is shown",
                 "[viewer_api]") {
  made.execute("DELETE FROM event WHERE sequence = 20");
  made.commit();
  auto run = ask("run", "{}");
  CHECK(run["events"] == 19);
  CHECK(run["problem"] == "event 20 is missing");
  CHECK(ask("moment", R"({"event": 30})")["event"] == 19);
}

TEST_CASE_METHOD(fixture, "a recording without events has its curves",
                 "[viewer_api]") {
  made.execute("DELETE FROM event");
  made.commit();
  CHECK(ask("run", "{}")["end"] == 42 * ms);
  CHECK(
    ask("lanes", R"({"from": 0, "to": 9, "columns": 9})")["lanes"][0]["spans"]
      .empty());
  CHECK(ask("traffic", R"({"from": 0, "to": 9, "limit": 9})")["total"] == 0);
  CHECK(ask("moment", R"({"event": 3})")["event"] == nullptr);
  CHECK(ask("curves", R"({"metric": "test_loss", "from": 0, "to": 42000000,
                          "columns": 9})")["times"]
          .size()
        == 2);
}

} // namespace viewer_api_test
