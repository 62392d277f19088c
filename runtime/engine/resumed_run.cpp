#include "runtime/engine/resumed_run.hpp"

#include "models/base/errors.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/engine/run.hpp"

#include <caf/actor_clock.hpp>
#include <caf/send.hpp>

#include <fmt/format.h>

#include <exception>
#include <future>
#include <utility>

namespace caps {

namespace {

/// Calls `f` on a node between two of its events and blocks until it returns.
template <class F>
void visit_and_wait(const caf::actor& handle, F f) {
  std::promise<void> done;
  caf::anon_send(handle, node_visit{[&](node& x) {
                   try {
                     f(x);
                     done.set_value();
                   } catch (...) {
                     done.set_exception(std::current_exception());
                   }
                 }});
  done.get_future().get();
}

} // namespace

resumed_run::resumed_run(const run_snapshot& state, const run_plan& plan,
                         caf::actor_system& system)
  : state_(state), plan_(plan), system_(system), run_(reader_of_run(state)),
    coordinator_(std::make_shared<coordinator_state>()),
    evaluator_(std::make_shared<evaluator_state>()) {
  check_nodes(state, plan.nodes.size());
  visit_value(run_, "now", now_);
  visit_due(run_, system, due_);
  for (const auto& x : due_)
    if (x.to < 0 || static_cast<size_t>(x.to) >= plan.nodes.size())
      throw input_error("snapshot field 'to' is out of range");
  visit_nested(run_, "coordinator", *coordinator_);
  run_.enter("evaluator");
  evaluator_->visit_state(run_, system);
  run_.leave();
  for (const auto& x : plan.nodes)
    if (!coordinator_->running.contains(x.id)) {
      coordinator_->gate.leave(x.id);
      evaluator_->gate.leave(x.id);
    }
}

void resumed_run::install_hooks(coordinator_config& x) const {
  // Preserve the elapsed time.
  auto now = caf::actor_clock::clock_type::now().time_since_epoch();
  coordinator_->started = now - (now_ - virtual_start);
  x.from = coordinator_;
}

void resumed_run::install_hooks(evaluator_config& x) const {
  x.from = evaluator_;
}

void resumed_run::resume(const cluster& actors, run_observer& observer) {
  observer.notify(run_started{});
  replay_observations(state_, system_, observer);
  run_.enter("links");
  for (const auto& handle : actors.nodes) {
    int64_t step = 0;
    visit_and_wait(handle, [&](node& x) {
      restore(x, state_);
      run_.enter(fmt::format("of {}", x.id()));
      x.visit_links(run_);
      run_.leave();
      step = x.step();
    });
    observer.notify(
      step_progress{plan_.nodes[&handle - actors.nodes.data()].id, step});
  }
  run_.leave();
  run_.finish();
  observer.notify(run_resumed{});
  for (auto& x : std::exchange(due_, {})) {
    const auto& to = actors.nodes[static_cast<size_t>(x.to)];
    auto left = x.time - now_;
    if (x.what == due_delivery::kind::computation)
      caf::anon_send(to, computed_message());
    else if (x.what == due_delivery::kind::crash)
      caf::delayed_anon_send(to, left, crash_due{x.crash_at});
    else if (left.count() > 0)
      caf::delayed_anon_send(to, left, std::move(x.msg));
    else
      caf::anon_send(to, std::move(x.msg));
  }
}

} // namespace caps
