#include "runtime/launch/head.hpp"

#include "actors/coordination/hub.hpp"
#include "runtime/clock/real_compute.hpp"
#include "runtime/launch/message_rules.hpp"
#include "runtime/launch/process_watch.hpp"
#include "runtime/launch/run_links.hpp"
#include "runtime/launch/standby_watch.hpp"
#include "runtime/process/exit_deadline.hpp"
#include "runtime/process/limits.hpp"
#include "runtime/process/setup_phase.hpp"
#include "runtime/process/silence.hpp"
#include "runtime/run/cluster.hpp"
#include "runtime/run/end_watch.hpp"
#include "runtime/run/real_states.hpp"
#include "runtime/succession/followers.hpp"
#include "runtime/wire/data_plane.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// What processes get to end by themselves when a run is over.
constexpr auto leave_grace = 5s;

/// Between two looks at the processes.
constexpr auto look_interval = 20ms;

/// Actors of this process that end when a run does, however that is: the actor
/// system waits for them.
struct actors_here {
  std::vector<caf::actor> handles;

  ~actors_here() {
    for (const auto& x : handles)
      caf::anon_send_exit(x, caf::exit_reason::user_shutdown);
  }
};

/// Who is told when a process breaks the rules of a link. Links exist before
/// the hub does.
struct hub_handle {
  std::mutex mutex;
  caf::actor hub;

  void lose(size_t process, const std::string& text,
            std::chrono::nanoseconds silent = {}) {
    std::lock_guard lock{mutex};
    if (hub)
      caf::anon_send(hub, process_lost{static_cast<uint32_t>(process), text,
                                       silent.count()});
  }
};

data_plane::settings wires_of(const run_plan& plan, team& all,
                              const std::shared_ptr<hub_handle>& hub) {
  data_plane::settings result;
  result.streams = std::move(all.streams);
  result.limits = limits_of(plan, all.where, all.where.processes());
  result.refusal = [where = all.where](size_t process, node_id, node_id to,
                                       const caf::message& content) {
    return refusal_at_head(where, process, to, content);
  };
  result.broken = [hub](size_t process, const std::string& text) {
    hub->lose(process, text);
  };
  result.closed = all.closed;
  // Nothing takes the place of a message of the head.
  result.note = [](const std::string&) {};
  return result;
}

/// Processes that wanted to go and may by now. Any thread may call.
class released_processes {
public:
  void add(uint32_t process) {
    std::lock_guard lock{mutex_};
    all_.push_back(process);
  }

  std::vector<uint32_t> take() {
    std::lock_guard lock{mutex_};
    return std::exchange(all_, {});
  }

private:
  std::mutex mutex_;
  std::vector<uint32_t> all_;
};

/// Lets hosts go that want to, once nobody waits for their nodes.
void see_off(team& all, released_processes& released, const caf::actor& hub) {
  if (!all.next_leave)
    return;
  while (auto process = all.next_leave())
    caf::anon_send(hub,
                   process_leaves{static_cast<uint32_t>(*process), {}, false});
  for (auto process : released.take()) {
    all.dismiss(all, process);
    caf::anon_send(hub, process_leaves{process, {}, true});
  }
}

/// The nodes of processes that did not live to see another head.
std::set<node_id> nodes_gone(const team& all) {
  std::set<node_id> result;
  for (size_t i = 0; i < all.members.size(); ++i)
    if (all.members[i]->loss())
      result.insert(all.where.nodes_of(i).begin(), all.where.nodes_of(i).end());
  return result;
}

/// Whether the last view that is known has one of these nodes.
bool takes_part(const std::optional<run_past>& past,
                const std::vector<node_id>& nodes) {
  if (!past || past->members.views.empty())
    return true;
  const auto& living = past->members.views.back().living;
  return std::ranges::any_of(
    nodes, [&](node_id id) { return std::ranges::binary_search(living, id); });
}

/// The head's own actors.
struct head_actors {
  caf::actor evaluator;
  caf::actor coordinator;
  /// None where nobody comes and goes.
  caf::actor membership;
  caf::actor hub;
};

head_actors spawn_actors(caf::actor_system& system, const run_plan& plan,
                         const team& all, data_plane& wires,
                         const cluster_services& services,
                         const std::optional<run_past>& past,
                         released_processes& released) {
  head_actors result;
  auto measure = make_evaluator_config(plan, services);
  let_keep_states(services, measure);
  auto gone = past ? nodes_gone(all) : std::set<node_id>{};
  if (past)
    measure.from = evaluator_after(*past, gone, plan);
  result.evaluator
    = caf::actor_cast<caf::actor>(system.spawn(evaluator, std::move(measure)));
  coordinator_config everybody;
  for (node_id id = 0; id < plan.environment->nodes; ++id)
    everybody.nodes.push_back(
      {id, wires.courier_to(to_coordinator, id, all.where.process_of(id))});
  everybody.evaluator = result.evaluator;
  for (const auto& x : plan.environment->servers)
    everybody.servers.push_back(x.server);
  everybody.shared_steps = plan.environment->protocol->servers().shared_steps;
  everybody.observer = services.observer;
  if (plan.membership != nullptr) {
    auto rules = make_membership_config(plan, everybody);
    rules.patience = std::max<std::chrono::nanoseconds>(
      plan.membership->deadline, silence::adaptive_max);
    rules.released = [&released](uint32_t x) { released.add(x); };
    if (past)
      rules.past = std::make_shared<membership_past>(past->members);
    everybody.membership = system.spawn(membership, std::move(rules));
  }
  result.membership = caf::actor_cast<caf::actor>(everybody.membership);
  let_keep_states(services, everybody);
  if (past)
    everybody.from = coordinator_after(*past, gone, plan);
  result.coordinator
    = caf::actor_cast<caf::actor>(system.spawn(coordinator, everybody));
  hub_config own;
  for (size_t i = 0; i < all.members.size(); ++i)
    own.processes.push_back(
      {all.members[i]->name(), wires.courier_to(to_hub, to_host, i),
       all.where.nodes_of(i), past ? all.members[i]->pid() : std::nullopt,
       takes_part(past, all.where.nodes_of(i))});
  own.identity = identity_of(plan);
  own.coordinator = result.coordinator;
  own.membership = everybody.membership;
  own.observer = services.observer;
  result.hub = caf::actor_cast<caf::actor>(system.spawn(hub, own));
  return result;
}

/// Waits for the end of the run and watches over it.
run_end attend(end_watch& watch, const run_settings& settings, team& all,
               hub_handle& hub, data_plane& wires, chronicle* told,
               released_processes& released) {
  process_watch processes{
    all,
    {[&](size_t i, const std::string& why, std::chrono::nanoseconds silent) {
       wires.end(i);
       hub.lose(i, why, silent);
     },
     [&](size_t i, auto stream) { wires.replace(i, std::move(stream)); },
     [](const std::string& text) {
       std::fputs(fmt::format("note: {}\n", text).c_str(), stderr);
     }}};
  std::optional<standby_watch> standby;
  if (told != nullptr && all.start_standby)
    standby.emplace(all, *told,
                    standby_watch::events{
                      [&](const head_heard& x) { caf::anon_send(hub.hub, x); },
                      [&](event_severity severity, const std::string& text) {
                        watch.on_event(
                          {{}, told->now().count(), text, severity});
                      }});
  bool stopping = false;
  while (!watch.wait_for(look_interval)) {
    processes.look(watch.started() && !stopping);
    if (watch.started()) {
      if (standby)
        standby->look();
      see_off(all, released, hub.hub);
      watch.tell_whom_it_waits_for();
      if (settings.setup != nullptr)
        settings.setup->end();
    }
    if (!stopping && settings.interrupted != nullptr && *settings.interrupted) {
      stopping = true;
      standby.reset(); // who interrupts again wants it to end at once
      caf::anon_send(hub.hub, stop_training{});
    }
  }
  return *watch.end();
}

/// Has all processes end; those that are still setting up have nothing to end.
void let_go(team& all, const data_plane& wires,
            std::chrono::milliseconds grace) {
  using clock = std::chrono::steady_clock;
  auto deadline = clock::now() + grace;
  for (size_t i = 0; i < all.members.size(); ++i) {
    auto left = wires.is_awaited(i) ? 0s : deadline - clock::now();
    all.members[i]->finish(
      std::chrono::duration_cast<std::chrono::milliseconds>(
        std::max(left, clock::duration::zero())));
  }
}

} // namespace

run_end run_head(run_plan& plan, const run_settings& settings,
                 run_observer& observer, const std::function<team()>& gather,
                 std::unique_ptr<chronicle> told) {
  // A thread for the evaluator and one for those that must not wait for it.
  constexpr size_t actor_threads = 2;
  // The evaluator computes as well; heartbeats, network, clocks.
  ensure_threads(settings.threads + 1, actor_threads + settings.processes + 4);
  exit_deadline leaving;
  auto all = gather();
  if (settings.setup != nullptr) {
    settings.setup->begin("setting up the processes");
    settings.setup->hand_over();
  }
  real_compute compute{settings.threads};
  std::optional<run_past> past;
  if (told) {
    past = told->past();
    told->go_on(observer);
  } else if (all.start_standby) {
    told = std::make_unique<chronicle>(observer);
  }
  wait_notice notice{plan.environment->nodes};
  end_watch watch{told ? *told : observer, &notice};
  if (past)
    watch.go_on();
  std::optional<real_states> states; // outlives the actors
  caf::actor_system_config config;
  configure_process(config, actor_threads, plan);
  caf::actor_system system{config};
  if (auto recording = plan.environment->events)
    states.emplace(*recording, plan, system, process_share{{}, &watch});
  return leaving.bound([&] {
    auto hub = std::make_shared<hub_handle>();
    released_processes released;
    data_plane wires{system, wires_of(plan, all, hub)};
    auto own = spawn_actors(
      system, plan, all, wires,
      {&compute, &watch, true, states ? &*states : nullptr}, past, released);
    actors_here here{{own.hub, own.evaluator, own.coordinator}};
    if (own.membership)
      here.handles.push_back(own.membership);
    {
      std::lock_guard lock{hub->mutex};
      hub->hub = own.hub;
    }
    std::map<node_id, caf::actor> receivers{{to_hub, own.hub},
                                            {to_coordinator, own.coordinator},
                                            {to_evaluator, own.evaluator}};
    if (own.membership)
      receivers[to_membership] = own.membership;
    wires.start(std::move(receivers));
    if (past)
      caf::anon_send(own.hub, head_changed{});
    auto end = attend(watch, settings, all, *hub, wires, told.get(), released);
    caf::anon_send(own.hub, run_over{static_cast<int32_t>(end.code), end.text});
    let_go(all, wires, watch.started() ? leave_grace : 0s);
    if (all.collect)
      all.collect(all);
    return end;
  });
}

} // namespace caps
