// The actor that controls a run's lifecycle. It starts the nodes, passes their
// reports to the observer, requests evaluations by time, stops all nodes if one
// fails, and reports how the run has ended.
//
// It also drives run snapshots on the real clock, by sending each node a
// marker. A node returns a marker once it has saved itself, and `state.gate`
// holds back that node's later reports until all markers have arrived.
// `state.states` is the highest snapshot number so far.
//
// `has_idle_nodes` marks a federated run, whose clients idle until the server
// sends them a request.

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

using namespace std::chrono_literals;

/// How long the nodes may be silent after they were told to stop. The seconds
/// are counted one by one, so that a system suspend or a load spike of any
/// length consumes only one.
constexpr int stop_silence_seconds = 5;

/// The same limit while the run is being saved. A node must first finish its
/// gradient, and its marker may wait on a slow link between two other hosts.
constexpr int save_silence_seconds = 60;

exit_code exit_code_of(error_code code) {
  switch (code) {
    case error_code::diverged:
      return exit_code::diverged;
    case error_code::deadline_passed:
    case error_code::node_lost:
      return exit_code::lost;
    default:
      return exit_code::failure;
  }
}

/// Sets the outcome of the run, unless an earlier failure is the cause.
void record_failure(coordinator_state& state, run_end failure) {
  if (state.end.code == exit_code::success)
    state.end = std::move(failure);
}

/// Runs once: its callers do nothing more, and `quit` drops all handlers.
void report_end(coordinator_pointer self) {
  auto& state = self->state;
  for (const auto& [node, sent] : state.traffic)
    state.config.observer->notify(sent);
  state.config.observer->notify(state.end);
  state.config.membership = nullptr;
  self->quit();
}

/// Has the evaluator report its remaining results, and then ends the run.
void flush(coordinator_pointer self) {
  auto& state = self->state;
  self->request(state.config.evaluator, caf::infinite, caf::flush_atom::value)
    .then(
      [self](caf::ok_atom) {
        self->state.phase = run_phase::awaiting_snapshot;
        if (!self->state.awaits_snapshot)
          report_end(self);
      },
      [self](const caf::error& problem) {
        auto text = describe(self->home_system(), problem);
        record_failure(self->state,
                       {exit_code::failure, "the evaluator failed: " + text});
        report_end(self);
      });
}

/// Moves to a later phase, and starts to measure the nodes' silence anew.
void enter(coordinator_pointer self, run_phase next) {
  self->state.silent_seconds = 0;
  if (std::exchange(self->state.phase, next) == run_phase::training)
    self->delayed_send(self, 1s, caf::timeout_atom::value);
}

/// Counts a node as done, and ends the run after the last one.
void finished(coordinator_pointer self, const message_stamp& last) {
  auto& state = self->state;
  auto id = last.source;
  if (state.running.erase(id) == 0)
    return;
  if (state.config.nodes->find(id)) // observers never hear of the others
    state.config.observer->notify(node_done{id});
  if (state.config.membership)
    caf::anon_send(state.config.membership, node_finished{last});
  if (!state.running.empty())
    return;
  if (!state.survived)
    record_failure(state,
                   {exit_code::lost, "no node is left: all have crashed"});
  if (state.lost_server)
    record_failure(
      state, {exit_code::lost, "a server crashed before it saved the model"});
  flush(self);
}

void stop_nodes(coordinator_pointer self) {
  auto& nodes = *self->state.config.nodes;
  const auto& running = self->state.running;
  nodes.close();
  for (auto id : std::vector<node_id>{running.begin(), running.end()})
    if (auto handle = nodes.find(id))
      caf::anon_send(handle, stop_training{});
    else // a client that was never sampled has nothing to report
      finished(self, {.source = id});
}

void end_training(coordinator_pointer self) {
  stop_nodes(self);
  if (const auto& membership = self->state.config.membership)
    caf::anon_send(membership, stop_training{});
}

/// Ends training, and gives up on the nodes that do not respond.
void stop(coordinator_pointer self) {
  if (self->state.phase >= run_phase::stopping_nodes)
    return;
  enter(self, run_phase::stopping_nodes);
  end_training(self);
}

std::chrono::nanoseconds time_since_start(coordinator_pointer self) {
  return self->clock().now().time_since_epoch() - self->state.started;
}

/// Sets the timer for the next evaluation by time, or for the end of the run.
/// On the virtual clock, the simulation's event loop sends the ticks instead: a
/// tick must follow all other events with the same time, and a pending timer
/// would hide a deadlock.
void schedule_tick(coordinator_pointer self, std::chrono::nanoseconds now) {
  const auto& times = self->state.config.times;
  if (times.is_enabled() && virtual_scheduler::of(self->system()) == nullptr)
    self->delayed_send(self, times.next_after(now).value_or(now) - now,
                       caf::tick_atom::value);
}

/// Handles a tick: requests an evaluation, or ends training if the time is up.
void follow_time_plan(coordinator_pointer self) {
  const auto& state = self->state;
  const auto& times = state.config.times;
  if (state.phase != run_phase::training || state.running.empty())
    return;
  auto now = time_since_start(self);
  if (times.is_over(now))
    return end_training(self);
  if (times.has_interval())
    caf::anon_send(state.config.evaluator,
                   evaluation_due{now / times.interval});
  schedule_tick(self, now);
}

bool is_server(const coordinator_state& state, node_id id) {
  return std::ranges::contains(state.config.servers, id);
}

/// Converts a failure to an event at the current time.
node_event event_of(coordinator_pointer self, const node_failed& failure) {
  return {failure.stamp, time_since_start(self).count(), failure.text};
}

/// Reports a lost node to the observer.
void report_loss(coordinator_pointer self, const node_failed& failure) {
  auto report = event_of(self, failure);
  report.severity = event_severity::degraded;
  self->state.config.observer->notify(node_loss{report});
}

/// Reports a lost worker to the servers, which decide whether the run
/// continues.
void lose_worker(coordinator_pointer self, const node_failed& failure) {
  auto& state = self->state;
  state.lost_process = true;
  report_loss(self, failure);
  for (auto server : state.config.servers)
    caf::anon_send(state.config.nodes->find(server),
                   worker_lost{failure.stamp.source, failure.text});
  caf::anon_send(state.config.evaluator, node_offline{failure.stamp});
}

/// Tells the membership actor how many steps a node has taken in all. If the
/// node's process is lost, the next one continues its stream of samples there.
void send_total_steps(const coordinator_state& state, node_id id) {
  if (state.config.membership)
    caf::anon_send(state.config.membership,
                   progress{{.source = id}, state.steps.at(id)});
}

/// Adds a node's latest steps to its total, and reports them to the observer.
void add_steps(coordinator_state& state, const progress& report) {
  if (report.steps == 0)
    return;
  auto id = report.stamp.source;
  state.steps[id] += report.steps;
  state.first_steps.try_emplace(id, report.stamp.step - report.steps);
  state.config.observer->notify(
    steps_taken{id, report.steps, state.first_steps[id]});
  if (state.config.received_bytes) // the run has several processes
    send_total_steps(state, id);
}

/// Adds a node's latest traffic to its total, if its process can be killed.
void add_traffic(coordinator_state& state, const progress& report) {
  if (!state.config.received_bytes)
    return;
  auto& total = state.traffic[report.stamp.source];
  total.node = report.stamp.source;
  total.bytes += report.bytes_sent;
  total.messages += report.messages_sent;
}

} // namespace

void coordinator_state::visit_state(state_visitor& visitor) {
  std::vector<int64_t> ids{running.begin(), running.end()};
  visitor.integers("running", ids);
  running = {ids.begin(), ids.end()};
  visit_value(visitor, "started", started);
  visit_value(visitor, "survived", survived);
  visit_value(visitor, "lost_server", lost_server);
  visit_value(visitor, "steps", steps);
  visit_value(visitor, "first_steps", first_steps);
}

namespace {

/// Once the snapshot markers of all nodes have arrived, saves the coordinator
/// and then processes the reports that it has held back. In that order, the
/// snapshot contains exactly the reports that were sent before the markers.
void open_if_complete(coordinator_pointer self) {
  auto& state = self->state;
  if (!state.gate.is_complete())
    return;
  auto is_for_stop = state.phase == run_phase::taking_snapshot
                     && state.gate.number() == state.states;
  if (state.config.save_state && state.phase < run_phase::stopping_nodes) {
    state.config.save_state(state);
    if (state.config.membership)
      self->send(state.config.membership,
                 snapshot_marker{{}, state.gate.number()});
  }
  state.gate.open();
  // All nodes are saved. The rest of the snapshot completes while they stop.
  if (is_for_stop) {
    state.awaits_snapshot = true;
    stop(self);
  }
}

/// Asks all nodes to save their state for run snapshot `number`, unless they
/// have been asked before.
void begin_snapshot(coordinator_pointer self, int64_t number) {
  auto& state = self->state;
  if (number <= state.states)
    return;
  state.states = number;
  state.snapshots.begin(time_since_start(self));
  // Nodes in other processes may be lost at any time, and their models with
  // them.
  auto requests_models
    = state.config.received_bytes && state.phase == run_phase::training;
  if (requests_models)
    state.config.nodes->send_to_all(model_request{});
  state.config.nodes->send_to_all(snapshot_marker{{}, number});
}

/// Notices the end of a run snapshot, and begins the next one when it is due.
void check_snapshots(coordinator_pointer self) {
  auto& state = self->state;
  auto now = time_since_start(self);
  if (state.snapshots.is_pending()
      && state.config.last_ended_snapshot() >= state.states)
    state.snapshots.end(now);
  if (state.phase == run_phase::awaiting_snapshot
      && !state.snapshots.is_pending())
    return report_end(self);
  if (state.config.first_snapshot_time && state.phase == run_phase::training
      && !state.running.empty() && !state.lost_process
      && state.snapshots.is_due(now))
    begin_snapshot(self, state.states + 1);
  self->delayed_send(self, state.snapshots.is_pending() ? 5ms : 50ms,
                     caf::update_atom::value);
}

/// Takes the snapshot of an interrupted run, once every node that is online
/// has sent its model.
void snapshot_if_collected(coordinator_pointer self) {
  auto& state = self->state;
  if (state.phase != run_phase::collecting_models)
    return;
  auto is_online = [&](node_id id) {
    return state.running.contains(id) && state.gate.expects(id);
  };
  // Drop the nodes that have left since, up to the first that is still awaited.
  auto& awaited = state.awaited_models;
  awaited.erase(awaited.begin(), std::ranges::find_if(awaited, is_online));
  if (!awaited.empty())
    return;
  if (state.lost_process || std::ranges::none_of(state.running, is_online))
    return stop(self);
  enter(self, run_phase::taking_snapshot);
  begin_snapshot(self, state.states + 1);
}

/// Ends the run at the request of its user or its driver.
void interrupt(coordinator_pointer self, bool takes_snapshot) {
  auto& state = self->state;
  record_failure(state, {exit_code::interrupted, "interrupted"});
  if (!takes_snapshot || !state.config.last_ended_snapshot
      || state.phase != run_phase::training)
    return stop(self);
  enter(self, run_phase::collecting_models);
  state.awaited_models = state.running;
  for (auto id : state.running)
    caf::anon_send(state.config.nodes->find(id),
                   model_request{/*is_last=*/true});
  snapshot_if_collected(self);
}

/// Ends the run without the nodes that have not responded to the stop.
void abandon_nodes(coordinator_pointer self) {
  // The reports that were held back may include their final messages.
  self->state.gate.open();
  if (!std::exchange(self->state.running, {}).empty())
    flush(self);
}

/// Expects markers only from the members of a new view. That gives up the run
/// snapshot in progress, whose nodes would be saved in different views.
void change_view(coordinator_pointer self, const node_view& view) {
  auto& state = self->state;
  state.gate.change_view(view.live_nodes);
  if (state.snapshots.is_pending() && !state.awaits_snapshot)
    state.snapshots.end(time_since_start(self));
  if (state.phase == run_phase::taking_snapshot)
    stop(self);
  snapshot_if_collected(self);
}

/// Runs once per second after training, and ends a phase in which the nodes
/// have been silent for too long. A transfer that advances is not silence.
void check_silence(coordinator_pointer self) {
  auto& state = self->state;
  auto is_stopping = state.phase == run_phase::stopping_nodes;
  auto is_flushing = is_stopping && state.running.empty();
  if (is_flushing && !state.awaits_snapshot)
    return;
  self->delayed_send(self, 1s, caf::timeout_atom::value);
  auto bytes = state.config.received_bytes ? state.config.received_bytes() : 0;
  auto has_advanced = std::exchange(state.received_bytes, bytes) != bytes;
  state.silent_seconds
    = has_advanced || is_flushing ? 0 : state.silent_seconds + 1;
  if (state.silent_seconds
      < (is_stopping ? stop_silence_seconds : save_silence_seconds))
    return;
  if (state.phase == run_phase::awaiting_snapshot)
    report_end(self);
  else if (is_stopping)
    abandon_nodes(self);
  else
    stop(self);
}

/// Handles a node's final message.
void leave(coordinator_pointer self, const message_stamp& last) {
  auto& state = self->state;
  finished(self, last);
  state.gate.leave(last.source);
  open_if_complete(self);
  snapshot_if_collected(self);
}

/// Stops the workers once all servers have finished. Workers with a shared step
/// budget rely on a server's final message, which may have been dropped.
void end_workers(coordinator_pointer self) {
  const auto& state = self->state;
  auto runs = [&](node_id id) { return state.running.contains(id); };
  if (state.config.shared_steps
      && std::ranges::none_of(state.config.servers, runs))
    stop_nodes(self);
}

/// Fails the run if the crashed node is a server, whose model is then lost.
/// Workers are left to time out and report what they waited for. Idle clients
/// never time out, so a federated run is stopped here.
void fail_if_server(coordinator_pointer self, const node_failed& crash) {
  auto& state = self->state;
  if (!is_server(state, crash.stamp.source))
    return;
  state.lost_server = true;
  if (!state.config.has_idle_nodes)
    return;
  record_failure(state, {exit_code::lost, "the server is lost: " + crash.text});
  stop(self);
}

/// Fails a run in which `views` membership changes have passed without a new
/// step.
void fail_in_livelock(coordinator_pointer self, int64_t views) {
  auto text
    = fmt::format("training has made no progress in {} membership "
                  "changes: nodes fail faster than they recover; lower "
                  "the rate of [[fault]], or see log.txt for the failures",
                  views);
  record_failure(self->state, {exit_code::lost, text});
  stop(self);
}

/// Starts the nodes, or lets restored nodes continue.
void start_nodes(coordinator_pointer self) {
  auto& state = self->state;
  auto resumes = state.config.from != nullptr;
  state.config.observer->notify(run_started{});
  // This restores the earlier outputs, which must not use up training time.
  if (resumes)
    state.config.on_resume();
  else
    state.config.observer->notify(work_report{});
  // Backdate the start of a resumed run, so that its time continues from the
  // snapshot. `started` holds minus that time, or 0 in a new run.
  auto elapsed = -state.started;
  state.started = self->clock().now().time_since_epoch() - elapsed;
  if (resumes)
    state.config.nodes->send_to_all(resume_node{});
  else
    state.config.nodes->send_to_all(start_training{});
  for (const auto& [id, total] : state.steps)
    send_total_steps(state, static_cast<node_id>(id));
  if (state.config.membership)
    self->send(state.config.membership, start_training{elapsed.count()});
  // A snapshot may have been taken after an evaluation was due, but before the
  // nodes reported. Request it again; nodes that did report ignore the request.
  if (resumes && virtual_scheduler::of(self->system()) == nullptr)
    follow_time_plan(self);
  else
    schedule_tick(self, time_since_start(self));
  if (state.config.last_ended_snapshot) {
    state.snapshots = {elapsed, state.config.first_snapshot_time.value_or(0s)};
    check_snapshots(self);
  }
  if (state.running.empty()) // the snapshot was taken as the last node finished
    flush(self);
}

/// Processes a node's report, or holds it back if it follows the node's marker
/// of an incomplete run snapshot. Once no node counts as running, the results
/// are being written, so late reports of unresponsive nodes are ignored.
template <class T, class F>
void receive_report(coordinator_pointer self, const T& report, F process) {
  if (self->state.running.empty())
    return;
  self->state.silent_seconds = 0;
  auto& gate = self->state.gate;
  if (gate.holds(report.stamp.source))
    gate.hold([report, process] { process(report); });
  else
    process(report);
}

} // namespace

coordinator_actor::behavior_type coordinator(coordinator_pointer self,
                                             coordinator_config config) {
  auto& initial = self->state;
  if (config.from)
    initial = *config.from;
  else
    for (node_id id = 0; id < config.nodes->size(); ++id)
      initial.running.insert(initial.running.end(), id);
  initial.gate.begin(static_cast<size_t>(config.nodes->size()));
  auto livelock = std::make_shared<livelock_detector>(config.nodes->size());
  initial.config = std::move(config);
  return {
    [self](start_training) { start_nodes(self); },
    [self, livelock](const node_view& view) {
      change_view(self, view);
      if (livelock->record_view())
        fail_in_livelock(self, livelock->limit());
    },
    [self, livelock](const progress& progress) {
      const auto& settings = self->state.config;
      // Ignore a client's steps: they increase even if no round ever ends.
      if (!settings.has_idle_nodes
          || is_server(self->state, progress.stamp.source))
        livelock->record_step(progress.stamp.source, progress.stamp.step);
      settings.observer->notify(
        step_progress{progress.stamp.source, progress.stamp.step});
      receive_report(self, progress, [self](const auto& report) {
        add_steps(self->state, report);
        add_traffic(self->state, report);
      });
      // A worker that restarts has forgotten its step count. The membership
      // actor keeps the count, and tells the new process.
      if (settings.membership && !settings.servers.empty())
        self->send(settings.membership, caps::progress{progress.stamp});
    },
    [self](const node_event& report) {
      receive_report(self, report, [self](const node_event& event) {
        self->state.config.observer->notify(event);
      });
    },
    [self](const node_metrics& report) {
      receive_report(self, report, [self](const node_metrics& metrics) {
        self->state.config.observer->notify(metrics);
      });
    },
    [self](const work_report& report) {
      receive_report(self, report, [self](const work_report& work) {
        self->state.config.observer->notify(work);
      });
    },
    [self](evaluation_report& model) {
      auto& state = self->state;
      state.silent_seconds = 0;
      if (model.final)
        state.awaited_models.erase(model.stamp.source);
      caf::anon_send(state.config.evaluator, caf::put_atom::value,
                     std::move(model));
      snapshot_if_collected(self);
    },
    [self](const snapshot_marker& marker) {
      self->state.silent_seconds = 0;
      self->state.gate.mark(marker);
      begin_snapshot(self, marker.number); // a node may have begun it
      open_if_complete(self);
    },
    [self](caf::update_atom) { check_snapshots(self); },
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
      auto code = static_cast<error_code>(failure.code);
      // An injected crash does not stop the run. The other nodes must detect it
      // and cope with it.
      if (code == error_code::node_crashed) {
        receive_report(self, failure, [self](const node_failed& last) {
          report_loss(self, last);
          fail_if_server(self, last);
          leave(self, last.stamp);
        });
        return;
      }
      self->state.silent_seconds = 0;
      // Other nodes may be blocked on this one and never send their markers.
      self->state.gate.leave(failure.stamp.source);
      self->state.gate.open();
      // A run with servers may survive a lost worker, so leave that decision to
      // the servers.
      const auto& servers = self->state.config.servers;
      if (code == error_code::node_lost && !servers.empty()
          && failure.stamp.source != no_node
          && !is_server(self->state, failure.stamp.source)) {
        lose_worker(self, failure);
        if (self->state.phase != run_phase::training)
          stop(self); // the run cannot be saved without that worker
        finished(self, failure.stamp);
        return;
      }
      // Any other failure stops the whole run.
      self->state.config.observer->notify(
        node_failure{event_of(self, failure)});
      record_failure(self->state, {.code = exit_code_of(code),
                                   .text = failure.text,
                                   .has_refused_change
                                   = code == error_code::refused_change});
      stop(self);
      finished(self, failure.stamp);
    },
    [self](stop_training request) { interrupt(self, request.takes_snapshot); },
    [self](caf::tick_atom) { follow_time_plan(self); },
    [self](caf::timeout_atom) { check_silence(self); },
  };
}

} // namespace caps
