#include "tests/bench/null_compute.hpp"

#include "actors/observation/event_sink.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/execution/virtual_compute.hpp"

namespace caps::bench {

namespace {

class null_compute final : public compute_service {
public:
  completion begin(caf::scheduled_actor* self, const cost& step_cost) override {
    return clock_.begin(self, step_cost);
  }

  compute_pool::ticket submit(compute_work, completion,
                              compute_pool::ticket) override {
    return nullptr;
  }

  compute_pool& pool() override { return clock_.pool(); }

private:
  virtual_compute clock_{1};
};

struct event_counter final : event_sink {
  event_ticket begin(const event_begin& event) override {
    return {++count, event.time};
  }

  void end(const event_end&) override {}

  int64_t count = 0;
};

} // namespace

void run_events(const run_plan& plan, event_sink* events) {
  null_compute compute;
  null_observer no_outputs;
  auto attach = [&](node_environment& nodes) { nodes.compute = &compute; };
  auto end = run_virtual(plan, {}, {no_outputs, events}, {.attach = attach});
  if (end.code != exit_code::success)
    throw error(end.text);
}

int64_t count_events(const run_plan& plan) {
  event_counter counter;
  run_events(plan, &counter);
  return counter.count;
}

} // namespace caps::bench
