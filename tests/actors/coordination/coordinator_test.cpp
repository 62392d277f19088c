// Tests how the coordinator ends a run, on the deterministic scheduler.

#include "tests/support/catch.hpp"

#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluator.hpp"
#include "actors/node/payload_tensor.hpp"

#include <ATen/ops/full.h>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>

#include <future>
#include <map>
#include <optional>
#include <stdexcept>

namespace coordinator_test {

using namespace caps;
using namespace std::chrono_literals;

namespace {

/// Records each node's last step in progress reports, metrics and snapshots.
class outputs final : public run_observer {
public:
  std::map<node_id, int64_t> counted, measured, kept;
  std::optional<run_end> end;
  /// Whether a row of metrics throws, and so ends the evaluator.
  bool refuses_rows = false;

private:
  void notify(const run_event& event) override {
    if (refuses_rows && std::holds_alternative<metrics_row>(event))
      throw std::runtime_error("out of memory");
    match(
      event, [&](const step_progress& x) { counted[x.node] = x.step; },
      [&](const metrics_row& x) { measured[x.node] = x.step; },
      [&](const evaluation_report& x) { kept[x.stamp.source] = x.stamp.step; },
      [&](const run_end& x) { end = x; });
  }
};

caf::behavior discarding_actor(caf::event_based_actor* self) {
  self->set_default_handler(
    [](caf::scheduled_actor*, caf::message_view&) -> caf::result<caf::message> {
      return caf::message{};
    });
  return {[](caf::unit_t) {}};
}

/// A run with two stub nodes that the test controls.
class stub_run {
public:
  stub_run() {
    std::promise<caf::actor_addr> coordinator_address;
    evaluator_config measure;
    measure.coordinator = coordinator_address.get_future();
    measure.nodes = 2;
    measure.mean_model = false;
    measure.observer = &seen;
    evaluator_ = system_.spawn(evaluator, std::move(measure));
    coordinator_config all;
    all.nodes = std::make_shared<node_directory>(2);
    for (node_id id : {0, 1})
      all.nodes->set(id, system_.spawn(discarding_actor));
    all.evaluator = caf::actor_cast<caf::actor>(evaluator_);
    all.observer = &seen;
    nodes_ = all.nodes;
    coordinator_ = system_.spawn(coordinator, std::move(all));
    coordinator_address.set_value(coordinator_.address());
    caf::anon_send(coordinator_, start_training{});
    scheduler_.run();
  }

  ~stub_run() {
    for (const auto& [id, handle] : nodes_->actors())
      caf::anon_send_exit(handle, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(evaluator_, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(coordinator_, caf::exit_reason::user_shutdown);
    scheduler_.run();
  }

  stub_run(const stub_run&) = delete;
  stub_run& operator=(const stub_run&) = delete;

  void interrupt() {
    caf::anon_send(coordinator_, stop_training{});
    scheduler_.run();
  }

  /// Advances the clock in one jump.
  void sleep(std::chrono::nanoseconds time) {
    scheduler_.advance_time(time);
    scheduler_.run();
  }

  /// Sends the model of the first evaluation on behalf of `node`.
  void send_model(node_id node, int64_t steps, bool is_final) {
    evaluation_report report;
    report.stamp = {node, steps, 1, 0};
    report.position = 1;
    report.final = is_final;
    report.weights = to_payload(at::full({2}, 1.));
    report.buffers = to_payload(at::full({0}, 1.));
    caf::anon_send(evaluator_, report);
    scheduler_.run();
  }

  /// Sends the final snapshot and `node_finished` on behalf of `node`.
  void finish(node_id node, int64_t steps) {
    send_model(node, steps, /*is_final=*/true);
    caf::anon_send(coordinator_, node_finished{{node, steps, 2, 0}});
    scheduler_.run();
  }

  outputs seen;

private:
  static caf::actor_system_config&
  configured(caf::actor_system_config& config) {
    add_messages(config);
    config.set("scheduler.policy", caf::atom("testing"));
    return config;
  }

  caf::actor_system_config config_;
  caf::actor_system system_{configured(config_)};
  caf::scheduler::test_coordinator& scheduler_
    = dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
  std::shared_ptr<node_directory> nodes_;
  evaluator_actor evaluator_;
  coordinator_actor coordinator_;
};

} // namespace

TEST_CASE("a stopped run waits while nodes keep reporting", "[coordinator]") {
  stub_run run;
  run.interrupt();
  // A system suspend must not count against the nodes.
  run.sleep(1min);
  CHECK_FALSE(run.seen.end);
  run.finish(0, 7);
  for (int i = 0; i < 4; ++i)
    run.sleep(1s);
  CHECK_FALSE(run.seen.end);
  run.finish(1, 8);
  REQUIRE(run.seen.end);
  CHECK(run.seen.end->code == exit_code::interrupted);
  std::map<node_id, int64_t> steps{{0, 7}, {1, 8}};
  CHECK(run.seen.counted == steps);
  CHECK(run.seen.measured == steps);
  CHECK(run.seen.kept == steps);
}

TEST_CASE("all outputs ignore a node that reports after the stop deadline",
          "[coordinator]") {
  stub_run run;
  run.interrupt();
  run.finish(0, 7);
  for (int i = 0; i < 5; ++i)
    run.sleep(1s);
  REQUIRE(run.seen.end);
  run.finish(1, 8);
  std::map<node_id, int64_t> steps{{0, 7}};
  CHECK(run.seen.counted == steps);
  CHECK(run.seen.measured == steps);
  CHECK(run.seen.kept == steps);
}

TEST_CASE("an exception in the evaluator stops the run", "[coordinator]") {
  stub_run run;
  run.seen.refuses_rows = true;
  for (node_id node : {0, 1})
    run.send_model(node, 7, /*is_final=*/false);
  // The stub nodes ignore the stop, so the run ends at the stop's deadline.
  for (int i = 0; i < 5; ++i)
    run.sleep(1s);
  REQUIRE(run.seen.end);
  CHECK(run.seen.end->code == exit_code::failure);
  CHECK(run.seen.end->text == "the evaluator failed: out of memory");
}

TEST_CASE("a resumed run requests its latest cut again", "[coordinator]") {
  outputs seen;
  std::vector<int64_t> cuts;
  caf::actor_system_config config;
  add_messages(config);
  config.set("scheduler.policy", caf::atom("testing"));
  caf::actor_system system{config};
  auto& scheduler
    = dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  auto saved = std::make_shared<coordinator_state>();
  saved->running = {0};
  saved->started = -201ms;
  coordinator_config all;
  all.nodes = std::make_shared<node_directory>(1);
  all.nodes->set(0, system.spawn(discarding_actor));
  all.evaluator = system.spawn([&cuts]() -> caf::behavior {
    return {[&cuts](evaluation_due cut) { cuts.push_back(cut.position); }};
  });
  all.times.interval = 100ms;
  all.observer = &seen;
  all.from = saved;
  all.on_resume = [] {};
  auto resumed = system.spawn(coordinator, all);
  caf::anon_send(resumed, start_training{});
  scheduler.run();
  CHECK(cuts == std::vector<int64_t>{2});
  caf::anon_send_exit(resumed, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(all.evaluator, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(all.nodes->find(0), caf::exit_reason::user_shutdown);
  scheduler.run();
  scheduler.clock().cancel_all();
}

} // namespace coordinator_test
