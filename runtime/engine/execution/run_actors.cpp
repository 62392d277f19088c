// Spawns and connects the actors of a `run_plan`, on either clock and in any
// process. The head's actors are those that are not nodes, such as the
// coordinator and the evaluator. A run of one process is its own head.

#include "runtime/engine/execution/run_actors.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluation_queue.hpp"
#include "actors/membership/membership.hpp"
#include "actors/network/network_injector.hpp"
#include "actors/node/model/initial_weights.hpp"
#include "messages/actors.hpp"
#include "runtime/engine/execution/resumed_run.hpp"
#include "runtime/engine/execution/spilling.hpp"
#include "runtime/engine/planning/intervals.hpp"
#include "runtime/engine/planning/metric_probe.hpp"
#include "runtime/engine/snapshots/distributed_snapshot.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <future>
#include <memory>

namespace caps {

std::shared_ptr<node_environment>
make_node_environment(const run_plan& plan, compute_service& compute,
                      event_sink* events, state_store& states) {
  auto saves_states = plan.membership && plan.membership->restore_own_state;
  auto result = std::make_shared<node_environment>(node_environment{
    plan.training, &compute, events, saves_states ? &states : nullptr,
    std::make_shared<initial_weights>(), nullptr});
  // A plan may be executed several times. A protocol whose nodes share mutable
  // resources, such as processes, needs a separate factory each time.
  auto threads = std::max<size_t>(1, compute.pool().threads());
  if (auto own = result->protocol->for_execution(threads))
    result->protocol = std::move(own);
  return result;
}

local_actors all_actors_local(const run_plan& plan, run_observer& observer,
                              const std::atomic<bool>* finish_requested) {
  local_actors result{{}, &observer};
  result.finish_requested = finish_requested;
  for (const auto& own : plan.nodes)
    result.nodes.push_back(own.id);
  return result;
}

namespace {

membership_config make_membership_config(const run_plan& plan,
                                         const coordinator_config& all_nodes) {
  membership_config result;
  result.rules = plan.membership;
  result.seed = plan.training.seed;
  for (const auto& [id, handle] : all_nodes.nodes->actors())
    result.nodes.push_back({id, handle});
  result.servers = {all_nodes.servers.begin(), all_nodes.servers.end()};
  result.synchronous
    = result.servers.empty() && !plan.facts.is_ring
      && plan.training.communication.mode == communication_mode::sync;
  // Workers block on replies, so they do not tolerate drops.
  result.tolerates_drops
    = result.servers.empty()
      && plan.scenario.protocol.factory()->tolerates_drops();
  result.redistributes_samples = plan.training.shared != nullptr;
  result.observer = all_nodes.observer;
  return result;
}

evaluator_config make_evaluator_config(const run_plan& plan,
                                       compute_service& compute,
                                       run_observer& observer) {
  evaluator_config result{plan.training};
  result.result = plan.result;
  result.chunk = plan.scenario.evaluation_batch_size;
  result.top = plan.scenario.evaluation_top_k;
  result.mean_model = plan.scenario.evaluation_mean_model;
  result.stopping = stopping_of(plan);
  if (auto every = intervals_of(plan); every.checkpoint > 0 && plan.facts.rounds
                                       && plan.result.are_personal
                                       && !plan.training.times.has_interval())
    result.checkpoints = {every.checkpoint, every.evaluation,
                          plan.facts.rounds->personal_models};
  result.spill = make_payload_spill();
  result.pool = &compute.pool();
  result.observer = &observer;
  return result;
}

/// Configures an actor of the head to take and restore run snapshots.
template <class Config>
void install_snapshot_hooks(const actor_services& services, Config& config) {
  // In this order, restored results bypass the observation log of `snapshots`.
  if (services.from != nullptr)
    services.from->install_hooks(config);
  if (services.snapshots != nullptr)
    services.snapshots->install_hooks(config);
}

caf::actor spawn_evaluator(caf::actor_system& system, evaluator_config config) {
  // On the real clock, the evaluator gets its own thread.
  return caf::actor_cast<caf::actor>(
    virtual_scheduler::of(system) != nullptr
      ? system.spawn(evaluator, std::move(config))
      : system.spawn<caf::detached>(evaluator, std::move(config)));
}

} // namespace

run_actors::run_actors(caf::actor_system& system, const run_plan& plan,
                       const actor_services& services,
                       const local_actors& local, const remote_actors& remote)
  : system_(system), plan_(plan), actors_(remote.head) {
  const auto& environment = *services.environment;
  // If a spawn throws, for example out of memory, the other actors would block
  // shutdown forever.
  auto awaits_actors = system.await_actors_before_shutdown();
  system.await_actors_before_shutdown(false);
  if (local.observer == nullptr) {
    // A node process has only nodes. The other actors run in the head.
    actors_.evaluation_queue = actors_.evaluator;
    spawn_nodes(services, local, remote);
  } else {
    // On the virtual clock, this order determines the order of events.
    auto config
      = make_evaluator_config(plan, *environment.compute, *local.observer);
    config.finish_requested = local.finish_requested;
    auto has_other_processes = remote.received_bytes != nullptr;
    auto has_losses = has_other_processes || plan.membership != nullptr
                      || !plan.scenario.faults.empty();
    config.may_lose_nodes = has_losses || plan.changes != nullptr;
    config.omits_scored_models = !has_losses;
    if (plan.training.times.has_interval()
        && virtual_scheduler::of(system) != nullptr)
      config.count_unspawned = [this] {
        return actors_.nodes->size() - std::ssize(actors_.nodes->actors());
      };
    // The evaluator and the coordinator each need the other's address.
    std::promise<caf::actor_addr> coordinator_address;
    config.coordinator = coordinator_address.get_future();
    install_snapshot_hooks(services, config);
    actors_.evaluator = adopt(spawn_evaluator(system, std::move(config)));
    spawn_nodes(services, local, remote);
    auto nodes = remote.node_proxy ? with_proxies() : actors_.nodes;
    spawn_coordination(services, *local.observer, remote, nodes);
    coordinator_address.set_value(actors_.coordinator.address());
    actors_.network
      = adopt(caf::actor_cast<caf::actor>(system.spawn<network_injector>(
        environment.network, environment.seed, std::move(nodes),
        environment.communication.progress_interval())));
    for (auto& [handle, table] : peer_tables())
      caf::anon_send(handle, std::move(table));
  }
  system.await_actors_before_shutdown(awaits_actors);
}

run_actors::~run_actors() {
  actors_.nodes->close();
  for (const auto& [id, handle] : actors_.nodes->actors())
    caf::anon_send_exit(handle, caf::exit_reason::user_shutdown);
  for (const auto& handle : owned_)
    caf::anon_send_exit(handle, caf::exit_reason::user_shutdown);
  if (auto scheduler = virtual_scheduler::of(system_))
    scheduler->run_ready(); // process the exit messages
}

caf::actor run_actors::adopt(caf::actor handle) {
  if (handle)
    owned_.push_back(handle);
  return handle;
}

void run_actors::spawn_nodes(const actor_services& services,
                             const local_actors& local,
                             const remote_actors& remote) {
  // Only a simulation spawns clients later. On the real clock, every node takes
  // part in the exchange of snapshot markers.
  node_directory::spawner spawn_later;
  if (virtual_scheduler::of(system_) != nullptr)
    spawn_later
      = std::bind_front(&run_actors::spawn_client, this, services.environment);
  auto can_wait = [&](node_id id) {
    return spawn_later && plan_.training.is_on_demand(id)
           && (services.from != nullptr
                 ? !services.from->has_state_of(id)
                 : !plan_.nodes[static_cast<size_t>(id)].crash_at);
  };
  actors_.nodes
    = std::make_shared<node_directory>(plan_.training.nodes, spawn_later);
  for (auto id : local.nodes) {
    if (can_wait(id))
      continue;
    auto config = plan_.nodes[static_cast<size_t>(id)];
    config.is_restarted = local.is_restarted;
    auto handle = caf::actor_cast<caf::actor>(
      system_.spawn<node>(services.environment, std::move(config)));
    actors_.nodes->set(id, handle);
    local_nodes_.push_back({id, handle});
  }
  resolve_ = [nodes = actors_.nodes, proxy = remote.node_proxy](node_id from,
                                                                node_id to) {
    auto handle = nodes->get(to);
    return handle || !proxy ? handle : proxy(from, to);
  };
}

/// Spawns and connects an on-demand client, with the settings that hold now.
caf::actor run_actors::spawn_client(
  const std::shared_ptr<const node_environment>& environment,
  node_id id) const {
  auto config = plan_.nodes[static_cast<size_t>(id)];
  if (const auto& changed = environment->updated_config)
    config.copy_changeable_settings(changed->at(static_cast<size_t>(id)));
  auto handle = caf::actor_cast<caf::actor>(
    system_.spawn<node>(environment, std::move(config)));
  caf::anon_send(handle, peer_table_of(id));
  return handle;
}

/// Returns the nodes of all processes, as the head's actors reach them.
std::shared_ptr<node_directory> run_actors::with_proxies() const {
  auto result = std::make_shared<node_directory>(plan_.training.nodes);
  for (const auto& own : plan_.nodes)
    result->set(own.id, resolve_(no_node, own.id));
  return result;
}

void run_actors::spawn_coordination(const actor_services& services,
                                    run_observer& observer,
                                    const remote_actors& remote,
                                    std::shared_ptr<node_directory> nodes) {
  const auto& training = plan_.training;
  coordinator_config config;
  config.nodes = std::move(nodes);
  actors_.evaluation_queue = adopt(system_.spawn<evaluation_queue>(
    services.environment, &observer, actors_.evaluator, config.nodes));
  // On the real clock, the evaluator can fall behind, so all reports pass
  // through the queue that limits its backlog.
  if (virtual_scheduler::of(system_) == nullptr)
    actors_.evaluator = actors_.evaluation_queue;
  config.evaluator = actors_.evaluation_queue;
  config.times = training.times;
  for (const auto& slice : training.servers)
    config.servers.push_back(slice.server);
  config.shared_steps = plan_.facts.shares_steps;
  config.has_idle_nodes = training.has_idle_nodes;
  config.observer = &observer;
  config.received_bytes = remote.received_bytes;
  if (plan_.membership != nullptr) {
    auto rules = make_membership_config(plan_, config);
    rules.evaluator = actors_.evaluator;
    rules.proposal_timeout = remote.proposal_timeout;
    rules.is_transferring = remote.is_transferring;
    rules.released = remote.released;
    rules.is_process_loading = remote.is_process_loading;
    install_snapshot_hooks(services, rules);
    config.membership = system_.spawn(membership, std::move(rules));
  }
  install_snapshot_hooks(services, config);
  // With several processes, a snapshot needs more than the head's own share.
  if (config.last_ended_snapshot && remote.last_ended_snapshot)
    config.last_ended_snapshot = remote.last_ended_snapshot;
  actors_.coordinator
    = adopt(caf::actor_cast<caf::actor>(system_.spawn(coordinator, config)));
  actors_.membership = adopt(caf::actor_cast<caf::actor>(config.membership));
}

std::vector<std::pair<caf::actor, peer_table>> run_actors::peer_tables() const {
  std::vector<std::pair<caf::actor, peer_table>> result;
  for (const auto& own : local_nodes_)
    result.emplace_back(own.handle, peer_table_of(own.id));
  return result;
}

peer_table run_actors::peer_table_of(node_id id) const {
  peer_table table;
  for (auto to : plan_.nodes[static_cast<size_t>(id)].out_neighbors)
    if (!plan_.training.is_on_demand(to))
      table.neighbors.push_back({to, resolve_(id, to)});
  table.coordinator = actors_.coordinator;
  table.evaluator = actors_.evaluator;
  table.evaluation_queue = actors_.evaluation_queue;
  table.membership = actors_.membership;
  table.resolve_peer = std::bind_front(resolve_, id);
  table.network = actors_.network;
  return table;
}

} // namespace caps
