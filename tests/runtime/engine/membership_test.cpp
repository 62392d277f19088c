// Tests crashes, pauses, departures, restarts and joins on the virtual clock.

#include "tests/support/catch.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

namespace membership_test {

using namespace caps;
using namespace caps::test;
using namespace std::string_literals;

namespace {

using list = std::vector<std::string>;

/// Five nodes with non-IID data.
list five_nodes(const list& more) {
  list result{"nodes.count=5", "data.groups=5", "recording.level=payloads"};
  result.insert(result.end(), more.begin(), more.end());
  return result;
}

/// Collects the membership views of a run.
class view_collector final : public run_observer {
public:
  void notify(const run_event& event) override {
    match(
      event, [&](const view_row& x) { views.push_back(x); },
      [&](const evaluation_report& report) {
        if (report.final)
          steps[report.stamp.source] = report.stamp.step;
        last = std::max(last, std::chrono::nanoseconds{report.time});
      });
  }

  std::vector<view_row> views;
  /// Final steps of the nodes that finished normally.
  std::map<node_id, int64_t> steps;
  /// Time of the last evaluation.
  std::chrono::nanoseconds last{0};
};

struct observed_run {
  run_end end;
  std::vector<view_row> views;
  std::map<node_id, int64_t> steps;
  std::chrono::nanoseconds last{0};
};

observed_run run(const list& settings) {
  auto plan = small_plan(settings);
  view_collector seen;
  auto end = run_virtual(plan, {}, {seen});
  return {end, seen.views, seen.steps, seen.last};
}

/// Returns the settings that a protocol needs on a ring.
list settings_of(std::string_view protocol) {
  if (protocol == "served diloco")
    return {"protocol={name=\"diloco\", local_steps=3, servers=1, "
            "min_workers=1}"};
  list result{fmt::format("protocol.name={}", protocol)};
  if (protocol == "admm_isvr")
    result.emplace_back("protocol.piw=1");
  if (protocol == "d_squared")
    result.emplace_back("topology.lazy=true");
  // Make views change mid-round too.
  if (protocol == "local_sgd" || protocol == "diloco" || protocol == "slowmo"
      || protocol == "async_diloco" || protocol == "streaming_diloco"
      || protocol == "easgd")
    result.emplace_back("protocol.local_steps=3");
  return result;
}

list five_nodes(std::string_view protocol, const list& more) {
  auto result = five_nodes(more);
  auto own = settings_of(protocol);
  result.insert(result.end(), own.begin(), own.end());
  return result;
}

/// Counts the recorded notes that match an SQL LIKE pattern.
int64_t count_notes(const recorded_run& run, const std::string& pattern) {
  recording_file file{run.file};
  query notes{file, "SELECT count(*) FROM note WHERE text LIKE ?"};
  notes.bind(pattern);
  REQUIRE(notes.next());
  return notes.integer(0).value();
}

std::vector<node_id> ids(std::initializer_list<node_id> xs) {
  return xs;
}

/// Checks that the recording verifies and replays.
void check_recording_valid(const recorded_run& run) {
  recording_file file{run.file};
  CHECK(check_integrity(file).events == run.outcome.events);
  check_replays(run);
}

} // namespace

TEST_CASE("every protocol survives every kind of fault", "[membership]") {
  auto protocol = GENERATE_MATRIX(
    6, "dsgd", "gossip_sgd", "pdmm_sgd", "admm_sgd", "pdmm_isvr", "admm_isvr",
    "c_admm", "push_sum", "choco_sgd", "d_squared", "exact_diffusion",
    "gradient_tracking", "local_sgd", "diloco", "served diloco", "slowmo",
    "sparta", "ad_psgd", "sync_sgd", "async_sgd", "async_diloco",
    "streaming_diloco", "easgd");
  auto fault = GENERATE(
    R"(fault=[{kind="restart", node=3, at="63ms", duration="40ms"}])",
    R"(fault=[{kind="pause", node=2, at="63ms", duration="80ms"}])",
    R"(fault=[{kind="leave", node=4, at="63ms"}])",
    R"(fault=[{kind="join", node=4, at="63ms"}])",
    R"(fault=[{kind="crash", node=1, at="63ms"}])",
    R"(fault=[{kind="partition", nodes=[0, 1], at="63ms", duration="80ms"}])",
    R"(fault=[{kind="partition", link=[1, 2], at="63ms", duration="80ms"}])");
  INFO(protocol << " " << fault);
  temporary_folder folder;
  auto settings = five_nodes(protocol, {fault, "membership.elastic=true",
                                        "membership.failure_timeout=30ms"});
  auto one = record(folder / "one.caps", settings, 1);
  CHECK(one.end.text == "");
  check_recording_valid(one);
  auto two = record(folder / "two.caps", settings, 2);
  CHECK(one.weights == two.weights);
  for (auto table : {"event", "metric", "note", "payload"}) {
    INFO(table);
    CHECK(contents(one, table) == contents(two, table));
  }
}

TEST_CASE("nodes do not wait for messages lost in a brief partition",
          "[membership]") {
  auto protocol
    = GENERATE_MATRIX(3, "choco_sgd", "push_sum", "gradient_tracking", "c_admm",
                      "d_squared", "dsgd", "pdmm_sgd");
  auto parted = GENERATE("nodes=[0, 1]", "link=[1, 2]", "link=[0, 2]");
  INFO(protocol << " " << parted);
  auto settings = five_nodes(
    protocol,
    {fmt::format(
       R"(fault=[{{kind="partition", {}, at="63ms", duration="20ms"}}])",
       parted),
     "membership.failure_timeout=30ms", "communication.timeout=5s"});
  temporary_folder folder;
  auto one = record(folder / "one.caps", settings, 1);
  CHECK(one.end.text == "");
  check_recording_valid(one);
  auto seen = run(settings);
  CHECK(seen.last < std::chrono::seconds{1});
  // Nodes 0 and 2 are not neighbors.
  REQUIRE(seen.views.size() == (parted == "link=[0, 2]"s ? 0 : 1));
  if (!seen.views.empty())
    CHECK_THAT(seen.views[0].cause, contains("have briefly lost contact with"));
}

TEST_CASE("a restarted server recovers its state from the workers",
          "[membership]") {
  auto protocol = GENERATE("sync_sgd", "async_sgd", "served diloco",
                           "async_diloco", "easgd");
  auto fault = GENERATE(
    R"(fault=[{kind="restart", node=5, at="63ms", duration="40ms"}])",
    R"(fault=[{kind="pause", node=5, at="63ms", duration="80ms"}])");
  INFO(protocol << " " << fault);
  temporary_folder folder;
  auto settings
    = five_nodes(protocol, {fault, "membership.failure_timeout=30ms"});
  auto one = record(folder / "one.caps", settings, 1);
  CHECK(one.end.text == "");
  check_recording_valid(one);
  CHECK(count_notes(one, "%recovered version % from its workers") == 1);
}

TEST_CASE("a partitioned server waits for its workers", "[membership]") {
  auto protocol = GENERATE("sync_sgd", "async_sgd", "served diloco",
                           "async_diloco", "easgd");
  INFO(protocol);
  auto cut = [&](std::string_view lasts) {
    return run(five_nodes(
      protocol,
      {fmt::format(R"(fault=[{{kind="partition", nodes=[5], at="63ms"{}}}])",
                   lasts),
       "membership.failure_timeout=30ms"}));
  };
  auto healed = cut(R"(, duration="70s")");
  CHECK(healed.end.text == "");
  REQUIRE(healed.views.size() == 2);
  CHECK(healed.views[1].cause == "node 5 has contact with the others again");
  auto fault_free = run(five_nodes(protocol, {}));
  CHECK(healed.steps == fault_free.steps);

  auto forever = cut("");
  CHECK(forever.end.code == exit_code::lost);
  CHECK(forever.end.text
        == "parameter server 5 has had no reachable worker for 1min");
}

TEST_CASE("all nodes enter a view after the same update", "[membership]") {
  auto seen = run(five_nodes(
    {R"(fault=[{kind="restart", node=3, at="63ms", duration="40ms"}])"}));
  CHECK(seen.end.text == "");
  REQUIRE(seen.views.size() == 2);
  CHECK(seen.views[0].number == 1);
  CHECK(seen.views[0].live_nodes == ids({0, 1, 2, 4}));
  CHECK(seen.views[0].cause == "node 3 crashed");
  CHECK(seen.views[1].live_nodes == ids({0, 1, 2, 3, 4}));
  CHECK(seen.views[1].cause == "node 3 is back");
  // Six updates are complete. After the seventh, each node waits for the view,
  // which takes effect at the eighth.
  CHECK(seen.views[0].from_step == 8);
  CHECK(seen.views[1].from_step > seen.views[0].from_step);
  for (node_id id = 0; id < 5; ++id)
    CHECK(seen.steps[id] == 24);
}

TEST_CASE("a pause shorter than the deadline causes no view change",
          "[membership]") {
  auto fault_free = run(five_nodes({"membership.elastic=true"}));
  auto seen = run(
    five_nodes({R"(fault=[{kind="pause", node=3, at="63ms", duration="40ms"}])",
                "membership.failure_timeout=50ms"}));
  CHECK(seen.end.text == "");
  CHECK(seen.views.empty());
  CHECK(seen.steps == fault_free.steps);
}

TEST_CASE("a node evicted during a pause rejoins", "[membership]") {
  auto seen = run(
    five_nodes({R"(fault=[{kind="pause", node=3, at="63ms", duration="80ms"}])",
                "membership.failure_timeout=50ms"}));
  CHECK(seen.end.text == "");
  REQUIRE(seen.views.size() == 2);
  CHECK(seen.views[0].cause == "node 3 has not responded for 50ms");
  CHECK(seen.views[1].cause == "node 3 is back");
  CHECK(seen.steps[3] == 24);
}

TEST_CASE("a leaving node stops, and a joiner starts at the current step",
          "[membership]") {
  auto seen = run(five_nodes({R"(fault=[{kind="leave", node=0, at="63ms"},
                                        {kind="join", node=2, at="103ms"}])"}));
  CHECK(seen.end.text == "");
  REQUIRE(seen.views.size() == 2);
  CHECK(seen.views[0].live_nodes == ids({1, 3, 4}));
  CHECK(seen.views[1].live_nodes == ids({1, 2, 3, 4}));
  CHECK(seen.views[1].cause == "node 2 is new");
  CHECK(seen.steps[0] == seen.views[0].from_step);
  for (node_id id = 1; id < 5; ++id)
    CHECK(seen.steps[id] == 24);
}

TEST_CASE("a restarted node uses its saved state if it has one",
          "[membership]") {
  // Epochs end every 60 ms.
  auto [at, kept] = GENERATE(std::pair{"83ms", true}, std::pair{"33ms", false});
  auto protocol = GENERATE_MATRIX(3, "dsgd", "pdmm_sgd", "choco_sgd",
                                  "gradient_tracking", "ad_psgd", "diloco");
  INFO(protocol << " " << at);
  temporary_folder folder;
  auto settings = five_nodes(
    protocol,
    {fmt::format(
       R"(fault=[{{kind="restart", node=3, at="{}", duration="40ms"}}])", at),
     "membership.state_from=file"});
  auto one = record(folder / "one.caps", settings, 1);
  CHECK(one.end.text == "");
  check_recording_valid(one);
  CHECK(
    count_notes(one, std::string{"node 3 begins % with "}
                       + (kept ? "its own saved state" : "the state of node %"))
    == 1);
}

TEST_CASE("a run survives faults during recovery", "[membership]") {
  auto faults = GENERATE(
    // A second crash during view agreement, the donor failing during a state
    // transfer, and the loss of all but two nodes.
    R"({node=1, at="63ms"}, {node=2, at="63.001ms"})",
    R"({kind="restart", node=3, at="63ms", duration="20ms"},
       {kind="restart", node=2, at="83ms", duration="20ms"},
       {kind="restart", node=4, at="84ms", duration="20ms"})",
    R"({kind="restart", node=3, at="63ms", duration="20ms"}, {node=2, at="91ms"})",
    R"({node=1, at="63ms"}, {node=2, at="70ms"}, {node=3, at="85ms"})",
    R"({kind="pause", node=3, at="61ms", duration="90ms"},
       {kind="restart", node=3, at="75ms", duration="40ms"})",
    R"({kind="pause", node=1, at="63ms", duration="70ms"}, {node=2, at="100ms"})");
  INFO(faults);
  temporary_folder folder;
  auto settings
    = five_nodes({fmt::format("fault=[{}]", faults), "membership.elastic=true",
                  "membership.failure_timeout=30ms"});
  auto one = record(folder / "one.caps", settings, 1);
  CHECK(one.end.text == "");
  check_recording_valid(one);
}

TEST_CASE("a joining node does not wait for a lost neighbor", "[membership]") {
  // Node 4 is lost while node 3, its neighbor, waits for its state.
  auto seen = run(
    five_nodes({R"(fault=[{kind="restart", node=3, at="63ms", duration="20ms"},
               {node=4, at="86ms"}])",
                "membership.elastic=true", "communication.timeout=5s"}));
  CHECK(seen.end.text == "");
  REQUIRE(seen.views.size() == 3);
  CHECK(seen.views[2].cause == "node 4 crashed");
  CHECK(seen.steps[3] == 24);
  CHECK(seen.last < std::chrono::seconds{1});
}

TEST_CASE("a run fails with fewer than min_nodes nodes", "[membership]") {
  auto seen = run(five_nodes(
    {R"(fault=[{nodes=[0, 1, 2], at="63ms"}])", "membership.min_nodes=3"}));
  CHECK(seen.end.code == exit_code::lost);
  CHECK_THAT(seen.end.text,
             contains("2 nodes are left, membership.min_nodes is 3"));
}

TEST_CASE("two short pauses do not add up to a timeout", "[membership]") {
  auto seen = run(five_nodes({"membership.failure_timeout=30ms", R"(fault=[
    {kind="pause", node=3, at="40ms", duration="20ms"},
    {kind="pause", node=3, at="65ms", duration="20ms"}])"}));
  CHECK(seen.end.text == "");
  CHECK(seen.views.size() <= 1);
}

TEST_CASE("a restarted server counts no update twice", "[membership]") {
  auto protocol = GENERATE("async_diloco", "easgd");
  temporary_folder folder;
  auto got = record(
    folder / "run.caps",
    {fmt::format("protocol={{name='{}', local_steps=3}}", protocol),
     "training.epochs=30", "membership.elastic=true",
     R"(fault=[{kind="restart", node=3, at="300ms", duration="20ms"}])"},
    1);
  CHECK(got.end.text == "");
  recording_file file{folder / "run.caps"};
  query made{file, "SELECT max(node_step) FROM event WHERE destination < 3 "
                   "GROUP BY destination"};
  // The last round of each worker may be lost.
  while (made.next())
    CHECK(made.integer(0).value() >= 60 - 3);
}

TEST_CASE("a node that restarts before its first step still converges",
          "[membership]") {
  list settings{"protocol={name='choco_sgd', ratio=0.5, step_size=0.3}",
                "communication.mode=overlap", "training.epochs=60",
                "membership.elastic=true"};
  auto loss_of = [&](const list& more) {
    auto all = settings;
    all.insert(all.end(), more.begin(), more.end());
    temporary_folder folder;
    auto got = record(folder / "run.caps", all, 1);
    CHECK(got.end.text == "");
    recording_file file{folder / "run.caps"};
    query last{file, "SELECT max(value) FROM metric WHERE name = 'test_loss' "
                     "AND epoch = 60"};
    REQUIRE(last.next());
    return last.real(0).value();
  };
  auto undisturbed = loss_of({});
  CHECK(
    loss_of({R"(fault=[{kind="restart", node=1, at="1ms", duration="2ms"}])"})
    < 1.1 * undisturbed);
}

TEST_CASE("a run does not wait for absent nodes to finish", "[membership]") {
  // Node 3 would rejoin long after the others have finished.
  auto seen = run(five_nodes(
    {R"(fault=[{kind="restart", node=3, at="63ms", duration="10s"}])"}));
  CHECK(seen.end.text == "");
  CHECK(seen.steps[0] == 24);
}

TEST_CASE("elastic membership has no effect without faults", "[membership]") {
  auto protocol = GENERATE("dsgd", "pdmm_sgd", "push_sum", "async_sgd");
  temporary_folder folder;
  list settings{fmt::format("protocol.name={}", protocol)};
  auto without = record(folder / "without.caps", settings, 1);
  settings.emplace_back("membership.elastic=true");
  auto with = record(folder / "with.caps", settings, 1);
  CHECK(with.end.text == "");
  CHECK(without.weights == with.weights);
  CHECK(contents(without, "event") == contents(with, "event"));
}

TEST_CASE("invalid faults are rejected", "[membership]") {
  auto [settings, text] = GENERATE(table<std::string, std::string>({
    {R"(fault=[{kind="restart", node=1, at="1ms"}])",
     "a restart requires a duration"},
    {R"(fault=[{kind="crash", node=7, at="1ms"}])", "there is no node 7"},
    {R"(fault=[{kind="crash", node=1, at="1ms", duration="2ms"}])",
     "crash has no duration"},
    {R"(fault=[{kind="heal", nodes=[1], at="1ms"}])",
     "heal ends all partitions"},
    {R"(fault=[{kind="restart", duration="1ms", rate="often"}])",
     "is not a valid rate"},
    {R"(fault=[{kind="join", node=1, rate="1 per 30s"}])",
     "does not apply to partition, heal or join"},
    {R"(membership.failure_timeout="2s")", "requires elastic membership"},
  }));
  INFO(settings);
  CHECK_THROWS_WITH(small_plan({settings}), contains(text));
}

TEST_CASE("state_from is rejected with parameter servers", "[membership]") {
  CHECK_THROWS_WITH(
    small_plan({"protocol.name=async_sgd",
                "membership={elastic=true, state_from=\"file\"}"}),
    contains("workers pull their parameters"));
}

} // namespace membership_test
