#include "tests/support/catch.hpp"

#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/recording_diff.hpp"
#include "runtime/recording/replay/replay_check.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/run_snapshot_io.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace fork_test {

using namespace caps;
using namespace caps::test;

namespace {

recording_diff diff_of(const recorded_run& x, const recorded_run& y) {
  recording_file a{x.file};
  recording_file b{y.file};
  return diff(a, b);
}

} // namespace

TEST_CASE("a fork without changes reproduces the run", "[fork]") {
  using list = std::vector<std::string>;
  const list lossy{"link.message_loss=0.05", "link.duplicate=0.05",
                   "link.latency=4ms",       "link.jitter=3ms",
                   "link.bandwidth=100kB/s", "communication.timeout=40ms"};
  auto settings = GENERATE_COPY(
    list{"recording.level=payloads", "evaluation.rounds=1"},
    list{"protocol.name=async_sgd", "link.message_loss=0.05",
         "link.latency=1ms", "link.jitter=1ms", "communication.timeout=40ms"},
    list{"protocol.name=sync_sgd", "protocol.compressor=caps",
         "protocol.precision=half", "link.latency=4ms"},
    list{"protocol.name=sync_sgd", "protocol.servers=2",
         "node=[{id=1,step_time='17ms'}]"},
    list{"protocol.name=pdmm_sgd", "evaluation.rounds=1",
         "node=[{id=1,step_time='17ms'}]", "link.latency=4ms"},
    list{"protocol.name=pdmm_sgd", "communication.mode=async",
         "node=[{id=1,step_time='17ms'}]", "link.latency=9ms"},
    list{"protocol.name=admm_sgd", "communication.mode=overlap"},
    list{"protocol.name=push_sum", "communication.timeout=40ms"},
    list{"data={name='synthetic', train=96, height=4, width=4}",
         "model={name='mlp', hidden=[4], batch_norm=true, dtype='float64'}",
         "protocol.name=gossip_sgd"},
    list{"data={name='synthetic', train=96, height=4, width=4}",
         "model={name='mlp', hidden=[4], batch_norm=true, dtype='float64'}",
         "protocol.name=push_sum"},
    list{"protocol.name=choco_sgd", "link.reorder=0.2",
         "link.reorder_delay=9ms"},
    list{"communication.timeout=30ms", "fault=[{node=1, at='110ms'}]"},
    list{"communication.timeout=30ms", "fault=[{node=1, at='190ms'}]"},
    list{"optimizer.name=adam", "optimizer.lr=0.01", "model.dtype=float32"},
    list{"compute.delay=5ms", "compute.delay_std=2ms"});
  if (GENERATE(false, true))
    settings.insert(settings.end(), lossy.begin(), lossy.end());
  INFO(fmt::format("{}", fmt::join(settings, " ")));
  temporary_folder folder;
  auto run = record(folder / "run.caps", settings, 1);
  auto at = run.outcome.events * GENERATE(3, 5, 8, 10) / 10;
  INFO(run.end.text << " at " << at << " of " << run.outcome.events);
  auto same = fork(run, folder / "same.caps", at, {});
  CHECK(same.end.text == run.end.text);
  CHECK(same.weights == run.weights);
  CHECK(same.bytes_sent == run.bytes_sent);
  CHECK(same.outcome.snapshots_left_out == run.outcome.snapshots_left_out);
  for (auto table :
       {"meta", "node", "event", "metric", "note", "snapshot", "payload"}) {
    INFO(table);
    CHECK(contents(same, table) == contents(run, table));
  }
  if (run.end.text.empty() && 10 * at >= 8 * run.outcome.events)
    CHECK(same.from > at / 4);
}

TEST_CASE("forking from a snapshot equals forking from the start", "[fork]") {
  auto setting = GENERATE_MATRIX(
    2, "optimizer.lr=0.001", "link.latency=7ms", "link.message_loss=0.5",
    "fault=[{node=1, at='0s'}]", "lr_schedule.kind='exponential'");
  INFO(setting);
  temporary_folder folder;
  auto run = record(folder / "run.caps",
                    {"communication.timeout=50ms", "link.latency=2ms"}, 1);
  auto one = fork(run, folder / "one.caps", 130, {setting});
  auto other
    = fork(run, folder / "other.caps", 130, {setting}, fork_start::first_event);
  CHECK(one.from > 0);
  CHECK(other.from == 0);
  CHECK(one.weights == other.weights);
  for (auto table :
       {"meta", "node", "event", "metric", "note", "snapshot", "payload"}) {
    INFO(table);
    CHECK(contents(one, table) == contents(other, table));
  }
  recording_file sound{one.file};
  CHECK(check_integrity(sound).events == one.outcome.events);
  // Fork again, from a snapshot that includes the changes.
  auto again = fork(one, folder / "again.caps", one.outcome.events, {});
  CHECK(again.from > 130);
  CHECK(contents(again, "event") == contents(one, "event"));
  CHECK(contents(again, "snapshot") == contents(one, "snapshot"));
}

TEST_CASE("a fork diverges only after the fork event", "[fork]") {
  auto setting = GENERATE_MATRIX(
    2, "optimizer.lr=0.001", "optimizer.momentum=0.9", "link.latency=7ms",
    "link.message_loss=0.5", "compute.step_time='25ms'",
    "node=[{id=1,step_time='40ms'}]", "lr_schedule.kind='exponential'");
  INFO(setting);
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"communication.timeout=100ms"}, 1);
  REQUIRE(run.end.text == "");
  auto other = fork(run, folder / "other.caps", 70, {setting});
  REQUIRE(other.end.text == "");
  auto difference = diff_of(run, other);
  INFO(difference.text());
  CHECK(difference.equal >= 70);
  REQUIRE_FALSE(difference.same_events());
  CHECK(difference.equal < 90);
  check_replays(other);
}

TEST_CASE("a fork can change protocol options", "[fork]") {
  auto [before, setting]
    = GENERATE(std::pair{std::vector<std::string>{"protocol.name=pdmm_sgd"},
                         "protocol.eta=3.5"},
               std::pair{std::vector<std::string>{"protocol.name=c_admm",
                                                  "protocol.mu=2000"},
                         "protocol.rho=2"},
               std::pair{std::vector<std::string>{"protocol.name=choco_sgd"},
                         "protocol.step_size=0.1"},
               std::pair{std::vector<std::string>{"protocol.name=async_sgd"},
                         "protocol.compensation=0.1"},
               std::pair{std::vector<std::string>{
                           "protocol.name=sync_sgd", "protocol.compressor=caps",
                           "protocol.block=0", "protocol.detection=random",
                           "protocol.sample=0.5"},
                         "protocol.round_factor=0"});
  INFO(before.front());
  temporary_folder folder;
  before.emplace_back("link.latency=3ms");
  auto run = record(folder / "run.caps", before, 1);
  REQUIRE(run.end.text == "");
  auto other = fork(run, folder / "other.caps", 60, {setting});
  REQUIRE(other.end.text == "");
  auto difference = diff_of(run, other);
  CHECK(difference.equal >= 60);
  CHECK_FALSE(difference.same_events());
  check_replays(other);
  // Reapplying the same setting has no effect.
  auto same = fork(other, folder / "same.caps", 90, {setting});
  CHECK(diff_of(other, same).same_events());
}

TEST_CASE("a fork can inject a crash", "[fork]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"communication.timeout=100ms"}, 1);
  auto other
    = fork(run, folder / "other.caps", 60, {"fault=[{node=1, at='0s'}]"});
  REQUIRE(other.end.text == "");
  CHECK(diff_of(run, other).equal >= 60);
  int64_t last_of_1 = 0;
  for (const auto& event : events_of(other))
    if (event.destination == 1)
      last_of_1 = event.sequence;
  CHECK(last_of_1 >= 60);
  CHECK(last_of_1 < 75);
  CHECK(other.outcome.events > 100);
  check_replays(other);
}

TEST_CASE("a fork can remove a crash", "[fork]") {
  temporary_folder folder;
  auto run
    = record(folder / "run.caps",
             {"communication.timeout=100ms", "fault=[{node=1, at='80ms'}]"}, 1);
  CHECK_FALSE(run.weights.contains(1));
  auto setting = GENERATE("fault=[]", "fault=[{node=1, at='1h'}]");
  auto other = fork(run, folder / "other.caps", 30, {setting});
  REQUIRE(other.end.text == "");
  CHECK(other.weights.contains(1));
  check_replays(other);
}

TEST_CASE("a run snapshot from another configuration is rejected", "[fork]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"optimizer.name=adam"}, 1);
  recording_file file{run.file};
  auto state = run_snapshot_before(file, run.outcome.events);
  REQUIRE(state);
  run_settings settings;
  settings.from = &*state;
  auto refusal = [&](const std::vector<std::string>& other) -> std::string {
    auto plan = small_plan(other);
    null_observer nobody;
    try {
      run_virtual(plan, settings, {nobody});
    } catch (const input_error& e) {
      return e.what();
    }
    return "";
  };
  auto position = std::to_string(state->position);
  CHECK_THAT(refusal({"optimizer.name=sgd"}),
             contains("run snapshot after event " + position
                      + ": node 0 is missing 'optimizer."));
  CHECK_THAT(refusal({"optimizer.name=adam", "nodes.count=4"}),
             contains("has 3 nodes, expected 4"));
  CHECK_THAT(refusal({"optimizer.name=adam", "data.features=8"}),
             contains("node 0"));
  CHECK(refusal({"optimizer.name=adam"}) == "");
}

TEST_CASE("run snapshots preserve links that became ideal", "[fork]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps",
                    {"link.latency=7ms", "link.jitter=5ms",
                     "compute.step_time_std=3ms", "protocol.name=async_sgd",
                     "training.epochs=8"},
                    1);
  auto ideal = fork(run, folder / "ideal.caps", 50,
                    {"link.latency=0s", "link.jitter=0s"});
  auto late = ideal.outcome.events * 9 / 10;
  auto one = fork(ideal, folder / "one.caps", late, {"link.jitter=2ms"});
  auto other = fork(ideal, folder / "other.caps", late, {"link.jitter=2ms"},
                    fork_start::first_event);
  CHECK(one.from > 50);
  CHECK(contents(one, "event") == contents(other, "event"));
}

TEST_CASE("a fork can be forked", "[fork]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"communication.timeout=100ms"}, 1);
  auto one = fork(run, folder / "one.caps", 50, {"optimizer.lr=0.001"});
  auto two = fork(one, folder / "two.caps", 100, {"link.latency=3ms"});
  REQUIRE(two.end.text == "");
  check_replays(two);
  CHECK(diff_of(run, two).equal >= 50);
  CHECK(diff_of(one, two).equal >= 100);
  CHECK_FALSE(diff_of(one, two).same_events());
  recording_file file{two.file};
  CHECK(file.meta("changes")
        == R"([{"after":50,"set":["optimizer.lr=0.001"]},)"
           R"({"after":100,"set":["link.latency=3ms"]}])");
  // Forking before a change discards that change.
  auto back = fork(two, folder / "back.caps", 40, {});
  CHECK(diff_of(run, back).same_events());
}

TEST_CASE("a fork applies the new learning rate", "[fork]") {
  // With zero learning rate and no momentum, the weights stay constant.
  temporary_folder folder;
  auto run
    = record(folder / "run.caps", {"nodes.count=1", "optimizer.momentum=0"}, 1);
  auto events = events_of(run);
  auto other = fork(run, folder / "other.caps", 12, {"optimizer.lr=0"});
  std::vector<int64_t> states;
  for (const auto& event : events_of(other))
    if (event.sequence > 12 && event.state)
      states.push_back(*event.state);
  REQUIRE(states.size() > 1);
  CHECK(states == std::vector(states.size(), states.front()));
}

TEST_CASE("a fork rejects keys that cannot change mid-run", "[fork]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {}, 1);
  auto problem = [&](int64_t after, const std::string& setting) {
    try {
      fork(run, folder / "no.caps", after, {setting});
    } catch (const input_error& e) {
      return std::string{e.what()};
    }
    return std::string{};
  };
  CHECK_THAT(problem(10, "model.name=lenet5"),
             contains("cannot change during a run"));
  CHECK_THAT(problem(10, " topology . kind = 'ring'"),
             contains("only keys of [compute]"));
  CHECK_THAT(problem(10, "protocol.name=gossip_sgd"),
             contains("protocol.name: cannot change"));
  auto unfit = fork(run, folder / "no.caps", 10, {"protocol.compressor=caps"});
  CHECK(unfit.end.code == exit_code::failure);
  CHECK_THAT(unfit.end.text,
             contains("cannot change these protocol options mid-run")
               && contains("node 0"));
  CHECK_THAT(problem(10, "link.message_loss=0\n[model]\nname='lenet5'"),
             contains("cannot change during a run"));
  CHECK_THAT(problem(10, "optimizer.name=adam"), contains("optimizer.name"));
  CHECK_THAT(problem(10, "link.message_loss=2"), contains("link.message_loss"));
  CHECK_THAT(problem(-1, "link.message_loss=1"), contains("has events 1 to"));
  CHECK_THAT(problem(run.outcome.events + 1, "link.message_loss=1"),
             contains("has events 1 to"));
  CHECK_THAT(problem(10, "fault=[{kind='leave', node=1, at='0s'}]"),
             contains("a run with fixed membership"));
}

TEST_CASE("diff reports the first divergent event and the learning curves",
          "[fork]") {
  temporary_folder folder;
  auto a = record(folder / "a.caps", {}, 1);
  auto b = record(folder / "b.caps", {"training.epochs=3"}, 1);
  auto difference = diff_of(a, b);
  // The shorter run is a prefix of the longer one.
  CHECK(difference.equal >= b.outcome.events - 6);
  REQUIRE_FALSE(difference.same_events());
  REQUIRE(difference.metrics.at("train_loss").size() == 4);
  const auto& last = difference.metrics.at("train_loss").rbegin()->second;
  CHECK(last.a);
  CHECK_FALSE(last.b);
  const auto& first = difference.metrics.at("train_loss").begin()->second;
  CHECK(first.a == first.b);
  CHECK_THAT(difference.text(), contains("epoch 4"));
  CHECK_THAT(difference.json(), contains("\"equal_events\""));
}

} // namespace fork_test
