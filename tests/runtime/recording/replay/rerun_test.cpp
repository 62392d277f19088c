#include "tests/support/catch.hpp"

#include "models/kernels/digest.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/replay_check.hpp"
#include "runtime/recording/replay/rerun_states.hpp"
#include "runtime/recording/store/integrity.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace rerun_test {

using namespace caps;
using namespace caps::test;

namespace {

replay_report replay(const recorded_run& run, size_t threads = 2) {
  recording_file file{run.file};
  auto plan = plan_of(file, built_in_components());
  run_settings settings;
  settings.threads = threads;
  return check_replay(file, plan, settings);
}

int64_t digest_of(const at::Tensor& x) {
  return static_cast<int64_t>(tensor_digest(x));
}

/// SGD whose steps shrink with their number, which it may fail to save.
class decaying_sgd final : public optimizer {
public:
  explicit decaying_sgd(bool saves_steps)
    : optimizer(1e-3), saves_steps_(saves_steps) {}

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override {
    next.copy_(
      weights.sub(gradient, learning_rate() / static_cast<double>(++steps_)));
  }

  void visit_state(state_visitor& visitor) override {
    optimizer::visit_state(visitor);
    if (saves_steps_)
      visitor.integer("steps", steps_);
  }

private:
  bool saves_steps_;
  int64_t steps_ = 0;
};

struct decaying_sgd_factory final : optimizer_factory {
  void describe(option_visitor&) override {}

  std::unique_ptr<optimizer> make(std::shared_ptr<const parameter_layout>,
                                  at::TensorOptions) const override {
    return std::make_unique<decaying_sgd>(saves_steps);
  }

  bool saves_steps = true;
};

} // namespace

TEST_CASE("a virtual-clock run replays exactly", "[rerun]") {
  auto settings = GENERATE(
    std::vector<std::string>{"protocol.name=dsgd"},
    std::vector<std::string>{"protocol.name=gossip_sgd",
                             "communication.kind=rotation"},
    std::vector<std::string>{"protocol.name=pdmm_isvr", "link.message_loss=0.1",
                             "link.latency=5ms", "link.jitter=5ms",
                             "link.duplicate=0.2", "communication.timeout=40ms",
                             "communication.max_missed=2"},
    std::vector<std::string>{"protocol.name=choco_sgd"},
    std::vector<std::string>{"protocol.name=sync_sgd", "protocol.servers=2"},
    std::vector<std::string>{"protocol.name=async_sgd", "nodes.count=5",
                             "compute.step_time_std=3ms",
                             "protocol.compensation=0.1"});
  INFO(settings.front());
  temporary_folder folder;
  auto run = record(folder / "run.caps", settings, 2);
  REQUIRE(run.end.text == "");
  auto report = replay(run);
  INFO(report.text());
  CHECK_FALSE(report.first);
  CHECK(report.events == run.outcome.events);
}

TEST_CASE("restored nodes continue identically", "[rerun]") {
  auto settings = GENERATE(
    std::vector<std::string>{"protocol.name=dsgd",
                             "communication.mode=overlap"},
    std::vector<std::string>{"protocol.name=dsgd", "communication.mode=async"},
    std::vector<std::string>{"protocol.name=dsgd", "protocol.compressor=caps",
                             "protocol.round_factor=2"},
    std::vector<std::string>{"protocol.name=dsgd", "protocol.mix=fresh",
                             "protocol.compressor=top_k",
                             "protocol.precision=half"},
    std::vector<std::string>{"protocol.name=gossip_sgd",
                             "communication.kind=rotation"},
    std::vector<std::string>{"protocol.name=pdmm_isvr", "link.message_loss=0.1",
                             "link.duplicate=0.2", "communication.timeout=40ms",
                             "communication.max_missed=2"},
    std::vector<std::string>{"protocol.name=admm_sgd", "protocol.rho=0.1"},
    std::vector<std::string>{"protocol.name=c_admm", "protocol.mu=2000"},
    std::vector<std::string>{"protocol.name=push_sum", "optimizer.name=adam"},
    std::vector<std::string>{"protocol.name=choco_sgd",
                             "protocol.compressor=quantize8"},
    std::vector<std::string>{"protocol.name=d_squared", "topology.lazy=true"},
    std::vector<std::string>{"protocol.name=gradient_tracking"},
    std::vector<std::string>{"protocol.name=local_sgd",
                             "protocol.local_steps=2"},
    std::vector<std::string>{"protocol.name=diloco", "protocol.local_steps=3",
                             "optimizer={name=\"adamw\", lr=0.01}"},
    std::vector<std::string>{"protocol.name=diloco", "protocol.local_steps=3",
                             "protocol.servers=2", "protocol.outer=adam"},
    std::vector<std::string>{"protocol.name=slowmo", "protocol.local_steps=3",
                             "lr_schedule.kind=cosine", "lr_schedule.unit=step",
                             "lr_schedule.length=24"},
    std::vector<std::string>{"protocol.name=sparta", "protocol.ratio=0.3"},
    std::vector<std::string>{"protocol.name=exact_diffusion"},
    std::vector<std::string>{"protocol.name=ad_psgd", "protocol.attempts=2"},
    std::vector<std::string>{"protocol.name=async_diloco",
                             "protocol.local_steps=3", "protocol.outer_delay=2",
                             "node=[{id=1, slowdown=2}]", "protocol.grace=5ms"},
    std::vector<std::string>{"protocol.name=streaming_diloco",
                             "protocol.local_steps=3", "protocol.overlap=2",
                             "protocol.fragments=2",
                             "protocol.compressor=quantize4"},
    std::vector<std::string>{"communication.timeout=adaptive",
                             "link.message_loss=0.1", "link.latency=1ms"},
    std::vector<std::string>{"protocol.name=easgd", "protocol.local_steps=3",
                             "protocol.servers=2"},
    std::vector<std::string>{"protocol.name=sync_sgd", "protocol.servers=2",
                             "protocol.backup_workers=1"},
    std::vector<std::string>{"protocol.name=sync_sgd",
                             "protocol.compressor=caps",
                             "protocol.compress_pulls=true"},
    std::vector<std::string>{"protocol.name=async_sgd",
                             "protocol.max_staleness=1",
                             "protocol.compensation=0.1"},
    std::vector<std::string>{"protocol.name=async_sgd", "lr_schedule.kind=step",
                             "lr_schedule.step_size=2", "clock.kind=real"});
  // Keep messages in flight at all times.
  for (auto own :
       {"link.latency=4ms", "link.jitter=3ms", "compute.step_time_std=3ms"})
    settings.emplace_back(own);
  INFO(fmt::format("{}", fmt::join(settings, " ")));
  temporary_folder folder;
  auto run = record(folder / "run.caps", settings, 2);
  REQUIRE(run.end.text == "");
  recording_file file{run.file};
  auto plan = plan_of(file, built_in_components());
  for (auto at : {int64_t{1}, file.last() / 3, file.last() / 2,
                  file.last() / 2 + 1, file.last() - 1, file.last()}) {
    auto report = check_replay(file, plan, {.threads = 2}, at);
    INFO("after event " << at << ": " << report.text());
    REQUIRE_FALSE(report.first);
    REQUIRE(report.events == run.outcome.events);
  }
  for (auto at : {int64_t{0}, file.last() + 1})
    CHECK_THROWS_WITH(check_replay(file, plan, {}, at),
                      contains("has events 1 to"));
}

TEST_CASE("a real-clock run replays in its recorded order", "[rerun]") {
  temporary_folder folder;
  for (int i = 0; i < 20; ++i) {
    auto run = record(folder / "run.caps",
                      {"clock.kind=real", "protocol.name=async_sgd",
                       "nodes.count=5", "optimizer.lr=0.0005"},
                      4);
    REQUIRE(run.end.text == "");
    auto report = replay(run);
    INFO("run " << i << ": " << report.text());
    REQUIRE_FALSE(report.first);
    REQUIRE(report.events == run.outcome.events);
  }
}

TEST_CASE("a real-clock run with dropped messages replays", "[rerun]") {
  temporary_folder folder;
  auto run
    = record(folder / "run.caps",
             {"clock.kind=real", "protocol.name=dsgd", "link.message_loss=0.1",
              "link.latency=2ms", "link.jitter=2ms", "link.duplicate=0.2",
              "communication.timeout=20ms"},
             4);
  REQUIRE(run.end.text == "");
  auto report = replay(run);
  INFO(report.text());
  CHECK_FALSE(report.first);
  CHECK(report.events == run.outcome.events);
}

TEST_CASE("replay reports the first divergent event and tensor", "[rerun]") {
  temporary_folder folder;
  auto clock = GENERATE("virtual", "real");
  auto run = record(folder / "run.caps",
                    {fmt::format("clock.kind={}", clock), "nodes.count=2"}, 1);
  REQUIRE(run.end.text == "");
  recording_file file{run.file};
  // Momentum does not affect the first update.
  auto plan = small_plan({"nodes.count=2", "optimizer.momentum=0.5001",
                          fmt::format("clock.kind={}", clock)});
  auto report = check_replay(file, plan, {});
  INFO(report.text());
  REQUIRE(report.first);
  // The second update is counted only in the event after it.
  CHECK(report.first->recorded.node_step == 1);
  CHECK(report.first->recorded.sequence == report.events + 1);
  REQUIRE(report.first->differences.size() == 1);
  CHECK(report.first->differences.front().substr(0, 6) == "state:");
  REQUIRE(report.differing_tensor);
  CHECK(report.differing_tensor->tensor
        == plan.model->layout().entries().front().name);
  CHECK(report.differing_tensor->largest > 0);
  CHECK(report.differing_tensor->largest < 1e-3);
  CHECK(report.differing_tensor->sequence > report.first->recorded.sequence);
}

TEST_CASE("replay finds state that run snapshots omit", "[rerun]") {
  temporary_folder folder;
  auto clock = GENERATE("virtual", "real");
  auto rule = std::make_shared<decaying_sgd_factory>();
  rule->saves_steps = GENERATE(true, false);
  auto plan = small_plan({fmt::format("clock.kind={}", clock),
                          "training.epochs=40", "recording.snapshot_every=4"});
  plan.training.optimizer = rule;
  auto run = record(folder / "run.caps", plan, 2);
  REQUIRE(run.end.text == "");
  recording_file file{run.file};
  auto report = check_replay(file, plan, {});
  INFO(clock << ": " << report.text());
  CHECK(report.events == run.outcome.events);
  if (rule->saves_steps) {
    CHECK_FALSE(report.first);
    CHECK(report.snapshots > 0);
  } else {
    REQUIRE((report.first && report.faulty_snapshot));
    CHECK(report.first->recorded.sequence > *report.faulty_snapshot);
    CHECK_THAT(report.text(), contains("is incomplete"));
  }
}

TEST_CASE("nodes can be inspected after every event", "[rerun]") {
  temporary_folder folder;
  auto clock = GENERATE("virtual", "real");
  // With the default max_missed, a server that stalls for 200 ms fails the run.
  auto run
    = record(folder / "run.caps",
             {fmt::format("clock.kind={}", clock), "protocol.name=async_sgd",
              "link.message_loss=0.05", "link.latency=1ms",
              "communication.timeout=40ms", "communication.max_missed=50"},
             2);
  REQUIRE(run.end.text == "");
  recording_file file{run.file};
  auto plan = plan_of(file, built_in_components());
  rerun again{plan, 1, load_rerun_inputs(file, plan)};
  event_reader rows{file};
  std::map<node_id, int64_t> expected;
  for (event_row event; rows.next(event);) {
    auto was_pending = !again.content_for(event).empty();
    auto found = again.handle(event);
    INFO((found ? found->text() : ""));
    REQUIRE_FALSE(found);
    REQUIRE(again.position() == event.sequence);
    // The message was in the inbox, unless the node sent it to itself.
    if (event.source >= 0 && event.source != event.destination)
      REQUIRE(was_pending);
    if (event.state)
      expected[event.destination] = *event.state;
    auto& node = again.at(event.destination);
    REQUIRE(node.step() == event.node_step);
    if (expected.contains(event.destination))
      REQUIRE(digest_of(node.training().vectors().weights().read())
              == expected[event.destination]);
    if (event.kind == event_kind::gradient_ready)
      REQUIRE(digest_of(node.training().vectors().gradient().read())
              == event.digest);
  }
  CHECK(again.position() == run.outcome.events);
}

TEST_CASE("node states are available at every event, forward and backward",
          "[rerun]") {
  // A 1 kB cache holds only a few states; the others are recomputed.
  auto memory = GENERATE(size_t{1} << 30, size_t{1000});
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"training.epochs=2"}, 1);
  recording_file file{run.file};
  auto plan = plan_of(file, built_in_components());
  // Frequent, occasional and no snapshots.
  auto [snapshot_memory, between] = GENERATE(
    std::pair<size_t, int64_t>{1 << 20, 2}, std::pair<size_t, int64_t>{8000, 1},
    std::pair<size_t, int64_t>{0, 1'000'000});
  rerun_states states{file, plan, {2, memory, snapshot_memory, between}};
  auto digest_at = [&](int64_t node, int64_t position) {
    auto found = states.find(state_kind::weights, node, position);
    REQUIRE(found);
    REQUIRE(found->exact);
    REQUIRE(found->parts.size() == 1);
    const auto& values = found->parts.front().values;
    return static_cast<int64_t>(
      tensor_digest(std::as_bytes(std::span{values})));
  };
  auto events = events_of(run);
  auto check = [&](const event_row& event) {
    if (!event.state)
      return;
    INFO("event " << event.sequence);
    REQUIRE(digest_at(event.destination, event.sequence) == *event.state);
    REQUIRE(digest_at(event.destination, event.sequence - 1) != *event.state);
    auto gradient
      = states.find(state_kind::gradient, event.destination, event.sequence);
    REQUIRE(gradient->parts.front().values.size() == 7);
    auto optimizer
      = states.find(state_kind::optimizer, event.destination, event.sequence);
    REQUIRE(optimizer->parts.size() == 2);
    REQUIRE(optimizer->parts[0].name == "learning_rate");
    REQUIRE(optimizer->parts[0].values.at(0) == 0.002);
  };
  for (const auto& x : events)
    check(x);
  for (auto i = events.size(); i > 5; i -= 5)
    check(events[i - 1]);
  CHECK(states.find(state_kind::weights, 1, 0)->step == 0);
  CHECK(states.find(state_kind::weights, 1, 1'000'000)->step == 12);
}

TEST_CASE("inspecting a late event starts from a run snapshot", "[rerun]") {
  auto settings = GENERATE(
    std::vector<std::string>{},
    std::vector<std::string>{
      "protocol.name=pdmm_isvr", "link.message_loss=0.1", "link.latency=5ms",
      "link.jitter=5ms", "link.duplicate=0.2", "communication.timeout=40ms"},
    std::vector<std::string>{"protocol.name=async_sgd", "link.latency=3ms"});
  temporary_folder folder;
  auto run = record(folder / "run.caps", settings, 1);
  auto late = run.outcome.events * 9 / 10;
  struct view {
    std::vector<std::vector<double>> weights;
    std::vector<int64_t> sequences;
    bool operator==(const view&) const = default;
  };
  auto look = [&](const std::string& change) {
    auto copy = folder / "copy.caps";
    std::filesystem::copy_file(
      run.file, copy, std::filesystem::copy_options::overwrite_existing);
    SQLite::Database{copy.string(), SQLite::OPEN_READWRITE}.exec(change);
    recording_file file{copy};
    auto plan = plan_of(file, built_in_components());
    rerun_states states{file, plan, {}};
    view result;
    for (int64_t node = 0; node < 3; ++node) {
      auto found = states.find(state_kind::weights, node, late);
      result.weights.push_back(found->parts.front().values);
      result.sequences.push_back(found->sequence);
    }
    return result;
  };
  // A replay from the start would fail at the third event.
  std::string trap = "UPDATE event SET node_step = 77 WHERE sequence = 3";
  std::string no_states = "DELETE FROM snapshot WHERE encoding LIKE "
                          "'safetensors%'";
  CHECK(look(trap) == look(no_states));
  CHECK_THROWS_WITH(look(trap + ";" + no_states),
                    contains("replay diverges from the recording"));
}

TEST_CASE("a recording without events cannot be replayed", "[rerun]") {
  temporary_folder folder;
  auto run = record(folder / "run.caps", {"recording.level=metrics"}, 1);
  recording_file file{run.file};
  CHECK_THROWS_WITH(plan_of(file, built_in_components()),
                    contains("without events (level \"metrics\")"));
}

TEST_CASE("the scenario of a recording is not trusted", "[rerun]") {
  temporary_folder folder;
  auto refused = [&](const std::string& scenario, const std::string& reason) {
    auto run = record(folder / "run.caps", {}, 1);
    {
      SQLite::Database file{run.file.string(), SQLite::OPEN_READWRITE};
      SQLite::Statement put{
        file, "UPDATE meta SET value = ? || value WHERE key = 'scenario'"};
      put.bind(1, scenario);
      put.exec();
    }
    recording_file file{run.file};
    CHECK_THROWS_WITH(plan_of(file, built_in_components()), contains(reason));
  };
  refused("include = '/etc/passwd'\n", "must not include other files");
  refused("\"incl\\u0075de\" = '/etc/passwd'\n",
          "must not include other files");
}

} // namespace rerun_test
