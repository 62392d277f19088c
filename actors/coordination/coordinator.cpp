#include "actors/coordination/coordinator.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/coordination/livelock_detector.hpp"
#include "messages/error_code.hpp"
#include "models/tensor/state.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

using coordinator_pointer
  = coordinator_actor::stateful_pointer<coordinator_state>;

/// The stop timeout is split into this many checks, so that a system suspend or
/// a load spike of any length consumes only one.
constexpr int max_idle_checks = 5;

exit_code exit_code_of(uint8_t code) {
  switch (static_cast<error_code>(code)) {
    case error_code::diverged:
      return exit_code::diverged;
    case error_code::deadline_passed:
    case error_code::node_lost:
      return exit_code::lost;
    default:
      return exit_code::failure;
  }
}

void report_end(coordinator_pointer self) {
  auto& st = self->state;
  if (st.ended)
    return;
  st.ended = true;
  st.config.observer->notify(st.end);
  st.config.membership = nullptr;
  self->quit();
}

void flush(coordinator_pointer self) {
  auto& st = self->state;
  self->request(st.config.evaluator, caf::infinite, caf::flush_atom::value)
    .then([self](caf::ok_atom) { report_end(self); },
          [self](const caf::error& problem) {
            auto& end = self->state.end;
            if (end.code == exit_code::success)
              end = {exit_code::failure,
                     "the evaluator failed: "
                       + describe(self->home_system(), problem)};
            report_end(self);
          });
}

void schedule_idle_check(coordinator_pointer self) {
  self->delayed_send(self, self->state.config.stop_timeout / max_idle_checks,
                     caf::timeout_atom::value);
}

void stop_nodes(const coordinator_state& st) {
  for (const auto& node : st.config.nodes)
    if (st.running.contains(node.id))
      caf::anon_send(node.handle, stop_training{});
}

void end_training(const coordinator_state& st) {
  stop_nodes(st);
  if (st.config.membership)
    caf::anon_send(st.config.membership, stop_training{});
}

/// Ends training, and gives up on the nodes that do not respond.
void stop(coordinator_pointer self) {
  if (std::exchange(self->state.stopping, true))
    return;
  end_training(self->state);
  schedule_idle_check(self);
}

std::chrono::nanoseconds time_since_start(coordinator_pointer self) {
  return self->clock().now().time_since_epoch() - self->state.started;
}

/// On the virtual clock, the driver sends the ticks instead: each must follow
/// all other events of its instant, and must not hide a deadlock.
void schedule_tick(coordinator_pointer self, std::chrono::nanoseconds now) {
  const auto& times = self->state.config.times;
  if (times.is_enabled() && virtual_scheduler::of(self->system()) == nullptr)
    self->delayed_send(self, times.next_after(now).value_or(now) - now,
                       caf::tick_atom::value);
}

void follow_time_plan(coordinator_pointer self) {
  const auto& st = self->state;
  const auto& times = st.config.times;
  if (st.stopping || st.running.empty())
    return;
  auto now = time_since_start(self);
  if (times.is_over(now))
    return end_training(st);
  if (times.has_interval())
    caf::anon_send(st.config.evaluator, evaluation_due{now / times.interval});
  schedule_tick(self, now);
}

bool is_server(const coordinator_state& st, node_id id) {
  return std::ranges::find(st.config.servers, id) != st.config.servers.end();
}

/// Converts a failure to an event at the current time.
node_event event_of(coordinator_pointer self, const node_failed& x) {
  return {x.stamp, time_since_start(self).count(), x.text};
}

/// Reports a lost node to the observer.
void report_loss(coordinator_pointer self, const node_failed& x) {
  self->state.config.observer->notify(node_loss{event_of(self, x)});
}

/// Reports a lost worker to the servers, which decide whether the run
/// continues.
void lose_worker(coordinator_pointer self, const node_failed& failure) {
  auto& st = self->state;
  report_loss(self, failure);
  for (const auto& node : st.config.nodes)
    if (is_server(st, node.id))
      caf::anon_send(node.handle,
                     worker_lost{failure.stamp.source, failure.text});
  caf::anon_send(st.config.evaluator, node_offline{failure.stamp});
}

void finished(coordinator_pointer self, const message_stamp& last) {
  auto& st = self->state;
  auto id = last.source;
  if (st.running.erase(id) == 0)
    return;
  st.config.observer->notify(node_done{id});
  if (st.config.membership)
    caf::anon_send(st.config.membership, node_finished{last});
  if (!st.running.empty())
    return;
  if (!st.survived && st.end.code == exit_code::success)
    st.end = {exit_code::lost, "no node is left: all have crashed"};
  if (st.lost_server && st.end.code == exit_code::success)
    st.end = {exit_code::lost, "a server crashed before it saved the model"};
  flush(self);
}

} // namespace

void coordinator_state::visit_state(state_visitor& visitor) {
  std::vector<int64_t> ids{running.begin(), running.end()};
  visitor.integers("running", ids);
  running.clear();
  for (auto id : ids)
    running.insert(static_cast<node_id>(id));
  visit_value(visitor, "started", started);
  visit_value(visitor, "survived", survived);
  visit_value(visitor, "lost_server", lost_server);
}

namespace {

/// Snapshots the state and releases buffered reports once all markers have
/// arrived.
void open_if_complete(coordinator_pointer self) {
  auto& st = self->state;
  if (!st.gate.is_complete())
    return;
  if (st.config.save_state && !st.stopping) {
    st.config.save_state(st);
    if (st.config.membership)
      self->send(st.config.membership, snapshot_marker{{}, st.gate.number()});
  }
  st.gate.open();
}

/// Finished and offline nodes are part of a run snapshot, but do not handle the
/// neighbor messages that would announce it. An idle client receives none.
void send_marker_to_inactive(coordinator_pointer self, int64_t state) {
  auto& st = self->state;
  if (state <= st.states)
    return;
  st.states = state;
  for (const auto& node : st.config.nodes)
    if (st.config.has_idle_nodes || !st.running.contains(node.id)
        || !st.gate.expects(node.id))
      caf::anon_send(node.handle, snapshot_marker{{}, state});
}

/// Handles a node's final message.
void leave(coordinator_pointer self, const message_stamp& last) {
  auto& st = self->state;
  auto id = last.source;
  finished(self, last);
  st.gate.leave(id);
  if (st.states > 0)
    for (const auto& node : st.config.nodes)
      if (node.id == id)
        caf::anon_send(node.handle, snapshot_marker{{}, st.states});
  open_if_complete(self);
}

/// Stops the workers once all servers have finished. Workers with a shared step
/// budget rely on a server's final message, which may have been dropped.
void end_workers(coordinator_pointer self) {
  const auto& st = self->state;
  auto runs = [&](node_id id) { return st.running.contains(id); };
  if (st.config.shared_steps && std::ranges::none_of(st.config.servers, runs))
    stop_nodes(st);
}

/// Fails the run if the crashed node is a server, whose model is then lost.
/// Workers first get the chance to report what they waited for.
void fail_if_server(coordinator_pointer self, const node_failed& crash) {
  auto& st = self->state;
  if (!is_server(st, crash.stamp.source))
    return;
  st.lost_server = true;
  if (!st.config.has_idle_nodes)
    return;
  if (st.end.code == exit_code::success)
    st.end = {exit_code::lost, "the server is lost: " + crash.text};
  stop(self);
}

void fail_in_livelock(coordinator_pointer self, int64_t views) {
  if (auto& end = self->state.end; end.code == exit_code::success)
    end = {exit_code::lost,
           fmt::format("training has made no progress in {} membership "
                       "changes: nodes fail faster than they recover; lower "
                       "the rate of [[fault]], or see log.txt for the failures",
                       views)};
  stop(self);
}

/// Starts the nodes, or lets restored nodes continue.
void start_nodes(coordinator_pointer self) {
  auto& st = self->state;
  auto resumes = st.config.from != nullptr;
  auto elapsed = -st.started;
  st.started = self->clock().now().time_since_epoch() - elapsed;
  st.config.observer->notify(run_started{});
  if (resumes)
    st.config.on_resume();
  for (const auto& node : st.config.nodes)
    if (resumes)
      caf::anon_send(node.handle, resume_node{});
    else
      caf::anon_send(node.handle, start_training{});
  if (st.config.membership)
    self->send(st.config.membership, start_training{elapsed.count()});
  // A snapshot may fall between the time of a cut and the nodes' reports, so
  // the latest cut is requested again. Nodes that have reported it ignore that.
  if (resumes && virtual_scheduler::of(self->system()) == nullptr)
    follow_time_plan(self);
  else
    schedule_tick(self, time_since_start(self));
  if (st.running.empty()) // the snapshot was taken as the last node finished
    flush(self);
}

/// Processes a node's report, or buffers it during barrier alignment. Reports
/// from abandoned nodes are ignored because the results are already being
/// written.
template <class T, class F>
void receive_report(coordinator_pointer self, const T& x, F take) {
  if (self->state.running.empty())
    return;
  self->state.idle_checks = 0;
  auto& gate = self->state.gate;
  if (gate.holds(x.stamp.source))
    gate.hold([x, take] { take(x); });
  else
    take(x);
}

} // namespace

coordinator_actor::behavior_type coordinator(coordinator_pointer self,
                                             coordinator_config config) {
  auto& st = self->state;
  if (config.from)
    st = *config.from;
  else
    for (const auto& node : config.nodes)
      st.running.insert(node.id);
  st.gate.begin(config.nodes.size());
  auto livelock = std::make_shared<livelock_detector>(std::ssize(config.nodes));
  st.config = std::move(config);
  return {
    [self](start_training) { start_nodes(self); },
    [self, livelock](const node_view& view) {
      self->state.gate.change_view(view.live_nodes);
      if (livelock->record_view())
        fail_in_livelock(self, livelock->limit());
    },
    [self, livelock](const progress& progress) {
      const auto& all = self->state.config;
      // A client counts its steps even if no round ever ends.
      if (!all.has_idle_nodes || is_server(self->state, progress.stamp.source))
        livelock->record_step(progress.stamp.source, progress.stamp.step);
      all.observer->notify(
        step_progress{progress.stamp.source, progress.stamp.step});
      // This is the only record of a worker's step count if it restarts.
      if (all.membership && !all.servers.empty())
        self->send(all.membership, progress);
    },
    [self](const node_event& x) {
      receive_report(self, x, [self](const node_event& event) {
        self->state.config.observer->notify(event);
      });
    },
    [self](const node_metrics& x) {
      receive_report(self, x, [self](const node_metrics& metrics) {
        self->state.config.observer->notify(metrics);
      });
    },
    [self](const snapshot_marker& x) {
      self->state.gate.mark(x);
      send_marker_to_inactive(self, x.number);
      open_if_complete(self);
    },
    [self](const node_finished& message) {
      receive_report(self, message, [self](const node_finished& last) {
        auto& state = self->state;
        state.config.observer->notify(
          step_progress{last.stamp.source, last.stamp.step});
        state.survived = true;
        leave(self, last.stamp);
        if (is_server(state, last.stamp.source))
          end_workers(self);
      });
    },
    [self](const node_failed& failure) {
      if (failure.code == static_cast<uint8_t>(error_code::node_crashed)) {
        receive_report(self, failure, [self](const node_failed& last) {
          report_loss(self, last);
          fail_if_server(self, last);
          leave(self, last.stamp);
        });
        return;
      }
      self->state.idle_checks = 0;
      // Other nodes may be blocked on this one and never send their markers.
      self->state.gate.leave(failure.stamp.source);
      self->state.gate.open();
      const auto& servers = self->state.config.servers;
      if (failure.code == static_cast<uint8_t>(error_code::node_lost)
          && !servers.empty() && failure.stamp.source != no_node
          && !is_server(self->state, failure.stamp.source)) {
        lose_worker(self, failure);
        finished(self, failure.stamp);
        return;
      }
      self->state.config.observer->notify(
        node_failure{event_of(self, failure)});
      auto& end = self->state.end;
      if (end.code == exit_code::success) // the first failure is the cause
        end = {.code = exit_code_of(failure.code),
               .text = failure.text,
               .has_refused_change = static_cast<error_code>(failure.code)
                                     == error_code::refused_change};
      stop(self);
      finished(self, failure.stamp);
    },
    [self](stop_training) {
      auto& end = self->state.end;
      if (end.code == exit_code::success)
        end = {exit_code::interrupted, "interrupted"};
      stop(self);
    },
    [self](caf::tick_atom) { follow_time_plan(self); },
    [self](caf::timeout_atom) {
      if (self->state.running.empty())
        return;
      if (++self->state.idle_checks < max_idle_checks) {
        schedule_idle_check(self);
        return;
      }
      self->state.gate.open();
      if (!self->state.running.empty()) {
        self->state.running.clear();
        flush(self);
      }
    },
  };
}

} // namespace caps
