// Executes a run as a simulation: the event loop of the virtual clock. New
// runs, resumed runs, replays and forks all use it. A fork's plan has
// `changes`, new settings that take effect after a given event.

#include "actors/clock/virtual_clock.hpp"
#include "actors/clock/virtual_scheduler.hpp"
#include "actors/node/messaging/actor_object.hpp"
#include "runtime/engine/execution/completion_observer.hpp"
#include "runtime/engine/execution/event_sequencer.hpp"
#include "runtime/engine/execution/resumed_run.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/execution/run_actors.hpp"
#include "runtime/engine/execution/spilling.hpp"
#include "runtime/engine/execution/virtual_compute.hpp"
#include "runtime/engine/planning/scenario_change.hpp"
#include "runtime/engine/planning/task_device.hpp"
#include "runtime/engine/snapshots/sim_snapshotter.hpp"
#include "runtime/os/limits.hpp"
#include "runtime/os/setup_phase.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/send.hpp>

#include <fmt/format.h>

namespace caps {

namespace {

/// How long an interrupted simulation may continue, on the wall clock, to reach
/// a state that a run snapshot can hold; see `sim_snapshotter::capture`.
constexpr std::chrono::seconds settling_time_max{5};

/// Lists the pending waits when no events remain, or else the idle nodes.
std::string describe_deadlock(const actor_handles& actors,
                              std::chrono::nanoseconds now) {
  constexpr size_t shown_max = 16;
  std::vector<std::string> waits, idle;
  for (const auto& [id, handle] : actors.nodes->actors()) {
    const auto& waiting = actor_object<node>(handle);
    for (const auto& wait : waiting.waits())
      waits.push_back(fmt::format(
        "node {} has waited {:.3f} s for {} from {}", waiting.id(),
        to_seconds(now - wait.since), wait.what,
        wait.from == no_node ? "any node" : fmt::format("node {}", wait.from)));
    if (waiting.is_training())
      idle.push_back(fmt::format("node {} is idle, and has counted {} of its "
                                 "steps",
                                 waiting.id(), waiting.step()));
  }
  auto lines = waits.empty() ? idle : waits;
  if (auto count = lines.size(); count > shown_max) {
    lines.resize(shown_max);
    lines.push_back(fmt::format("and {} more", count - shown_max));
  }
  lines.insert(lines.begin(),
               waits.empty()
                 ? "the run is deadlocked: no node reports a pending wait"
                 : "the run is deadlocked:");
  return join(lines, "\n  ");
}

/// Returns the last change so far; null before the first.
const change_schedule::ready_change*
last_change(const run_plan& plan, const node_environment& environment) {
  return plan.changes ? plan.changes->applied_to(environment) : nullptr;
}

/// Applies all configuration changes up to event number `position`, where the
/// run resumes, to `environment`. Returns the plan to spawn the actors from, or
/// nothing if `plan` still holds.
std::optional<run_plan> adopt_changes(const run_plan& plan, int64_t position,
                                      node_environment& environment) {
  if (plan.changes)
    plan.changes->up_to(position, environment);
  const auto* change = last_change(plan, environment);
  if (change == nullptr)
    return std::nullopt;
  auto result = plan;
  if (change->rules)
    result.membership = change->rules;
  environment.network = change->network;
  for (auto& own : result.nodes)
    own.copy_changeable_settings(
      change->nodes->at(static_cast<size_t>(own.id)));
  return result;
}

/// Takes a simulation's run snapshots: when the recorder asks for one, and when
/// the run is interrupted.
class snapshot_taker {
public:
  /// @param sink may be null
  snapshot_taker(sim_snapshotter& run, observation_log& log, event_sink* sink)
    : run_(run), log_(log), sink_(sink) {
    if (sink_ == nullptr)
      log_.stop();
  }

  /// Saves the models at once, and the run as soon as that is possible. A
  /// snapshot waits for the pending gradients, and the run may be killed first.
  void save_run() {
    if (sink_ == nullptr || sink_->run_snapshots() == run_snapshot_times::never)
      return;
    run_.save_models();
    is_saving_ = true;
    deadline_ = std::chrono::steady_clock::now() + settling_time_max;
  }

  /// Whether the snapshot that `save_run` has requested is still to come.
  bool is_saving() const noexcept { return is_saving_; }

  /// @pre all actors are idle
  void take_if_due() {
    if (sink_ == nullptr || !(is_saving() || sink_->wants_run_snapshot()))
      return;
    if (take() || std::chrono::steady_clock::now() > deadline_)
      is_saving_ = false;
  }

private:
  /// Returns false if a later attempt may succeed.
  bool take() {
    try {
      auto state = run_.capture(log_);
      if (!state)
        return false;
      sink_->add_run_snapshot(std::move(*state));
    } catch (const std::exception&) {
      // Forks will replay from the start. If a computation threw, its node
      // reports the error later.
      log_.stop();
      sink_ = nullptr;
    }
    return true;
  }

  sim_snapshotter& run_;
  observation_log& log_;
  event_sink* sink_;
  bool is_saving_ = false;
  std::chrono::steady_clock::time_point deadline_{};
};

/// Sends the coordinator a tick whenever `evaluation.every` or
/// `training.duration` has elapsed, after all other events of that instant. No
/// tick is scheduled on the clock, so run snapshots and the detection of
/// deadlocks need not know of them.
class tick_source {
public:
  /// If a tick is due at the very time at which a run resumes, it is sent
  /// again. Nodes ignore a repeated tick.
  tick_source(const time_plan& times, virtual_clock& clock)
    : times_(times), clock_(clock) {
    using namespace std::chrono_literals;
    auto now = clock.now().time_since_epoch() - virtual_start;
    next_
      = times.is_over(now) ? now : times.next_after(std::max(0ns, now - 1ns));
  }

  /// Advances the clock and sends a tick, if that is the next thing to happen.
  bool send_if_next(const caf::actor& coordinator) {
    if (!next_)
      return false;
    virtual_clock::time_point due{virtual_start + *next_};
    if (!clock_.is_idle_through(due))
      return false;
    clock_.now(due);
    caf::anon_send(coordinator, caf::tick_atom::value);
    next_ = times_.next_after(*next_);
    return true;
  }

private:
  time_plan times_;
  virtual_clock& clock_;
  std::optional<std::chrono::nanoseconds> next_;
};

} // namespace

run_end run_virtual(const run_plan& plan, const run_settings& settings,
                    const run_services& services, const replay_hooks& hooks) {
  ensure_threads(settings.threads);
  if (settings.setup != nullptr)
    settings.setup->begin("starting the compute threads");
  if (plan.facts.has_model)
    plan.model->reserve(settings.threads);

  // Create the services first, because they must outlive the actors.
  virtual_compute clock{job_threads(plan, settings.threads)};
  auto spill = spill_tensors(plan);
  auto sequencer = hooks.sequencer;
  auto& compute = sequencer != nullptr ? sequencer->wrap_compute(clock) : clock;
  memory_state_store saved_states;
  auto environment
    = make_node_environment(plan, compute, services.events, saved_states);
  if (hooks.attach)
    hooks.attach(*environment);
  observation_log log{services.observer};
  completion_observer watch{log};

  // Create an actor system that runs an actor only when this thread tells it
  // to. That makes the order of events deterministic.
  caf::actor_system_config config;
  add_messages(config);
  plan.scenario.messages.configure(config);
  virtual_scheduler::configure(config);
  caf::actor_system system{config};
  auto& scheduler = *virtual_scheduler::of(system);
  auto& time = scheduler.clock();

  // Spawn the actors, with the settings and state of the snapshot if there is
  // one.
  auto changed_plan
    = settings.from != nullptr
        ? adopt_changes(plan, settings.from->position, *environment)
        : std::nullopt;
  if (settings.setup != nullptr)
    settings.setup->begin("spawning the nodes");
  const auto& current_plan = changed_plan ? *changed_plan : plan;
  std::optional<resumed_run> resumed;
  if (settings.from != nullptr)
    resumed.emplace(*settings.from, current_plan, system);
  run_actors actors{system,
                    current_plan,
                    {environment, nullptr, resumed ? &*resumed : nullptr},
                    all_actors_local(plan, watch, settings.finish_requested)};
  sim_snapshotter states{actors.get(), system, time};
  if (settings.from == nullptr && sequencer == nullptr)
    caf::anon_send(actors.get().coordinator, start_training{});
  else
    scheduler.run_ready(); // deliver the peer tables
  if (resumed) {
    resumed->continue_simulation(actors.get(), actors.local_nodes(), sequencer);
    log.clear(); // earlier snapshots hold the re-emitted results
  }
  snapshot_taker snapshots{states, log, environment->events};
  bool is_interrupted = false;
  bool stopping = false;
  if (settings.setup != nullptr)
    settings.setup->end();

  // A replay or fork may dictate the order of the first events.
  if (sequencer != nullptr) {
    if (settings.from == nullptr)
      states.begin(watch);
    while (!should_stop_run(settings)
           && sequencer->dispatch_next(actors.get(), time))
      scheduler.run_ready();
    states.readmit_absent_nodes();
  }

  // The event loop. Each iteration runs one actor, or advances the clock.
  tick_source ticks{plan.training.times, time};
  while (!watch.end()) {
    if (!is_interrupted && !stopping && should_stop_run(settings)) {
      is_interrupted = true;
      snapshots.save_run();
    }
    if (!stopping
        && ((is_interrupted && !snapshots.is_saving())
            || watch.has_stopped_early())) {
      stopping = true;
      caf::anon_send(actors.get().coordinator, stop_training{});
    }
    // Run all ready actors before advancing the clock.
    if (scheduler.run_one())
      continue;
    // All actors are idle, so their state can be changed or saved consistently.
    if (const auto* change = last_change(plan, *environment)) {
      states.change_faults(change->rules);
      states.change_crash_times(*environment); // its events may apply a change
      states.change_network(last_change(plan, *environment)->network,
                            *environment);
    }
    snapshots.take_if_due();
    if (is_interrupted && !stopping && !snapshots.is_saving())
      continue; // stop at the very event that was saved
    if (!stopping && ticks.send_if_next(actors.get().coordinator))
      continue;
    // If nothing is scheduled either, no node can ever continue.
    if (!time.deliver_next())
      watch.notify(
        run_end{exit_code::lost,
                describe_deadlock(actors.get(), time.now().time_since_epoch()
                                                  - virtual_start)});
    else if (time.now().time_since_epoch() >= duration_max)
      watch.notify(run_end{
        exit_code::bad_input,
        "the simulated time exceeds 30 years, the limit of the virtual clock; "
        "check the units of step times and bandwidths, or simulate fewer steps "
        "and extrapolate"});
  }
  return *watch.end();
}

} // namespace caps
