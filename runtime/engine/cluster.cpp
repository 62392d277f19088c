#include "runtime/engine/cluster.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/network/network_injector.hpp"
#include "actors/node/initial_weights.hpp"
#include "messages/actors.hpp"
#include "runtime/engine/distributed_snapshot.hpp"
#include "runtime/engine/resumed_run.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <future>
#include <numeric>
#include <span>

namespace caps {

sample_set test_samples(const run_plan& plan) {
  sample_set result{plan.data.test, {}};
  if (plan.data.test == nullptr)
    return result;
  auto& indices = result.indices;
  indices.resize(static_cast<size_t>(plan.data.test->size()));
  std::iota(indices.begin(), indices.end(), int64_t{0});
  auto wanted = static_cast<size_t>(plan.scenario.test_samples);
  if (wanted > 0 && wanted < indices.size()) {
    random_stream stream{static_cast<uint64_t>(plan.scenario.seed), no_node,
                         "test samples"};
    stream.shuffle(std::span{indices});
    indices.resize(wanted);
    std::ranges::sort(indices);
  }
  return result;
}

membership_config make_membership_config(const run_plan& plan,
                                         const coordinator_config& all_nodes) {
  membership_config result;
  result.rules = plan.membership;
  result.seed = plan.training.seed;
  result.nodes = all_nodes.nodes;
  result.servers = {all_nodes.servers.begin(), all_nodes.servers.end()};
  result.synchronous
    = result.servers.empty() && !plan.scenario.protocol.factory()->forms_ring()
      && plan.training.communication.mode == communication_mode::sync;
  // Workers block on replies, so they do not tolerate drops.
  result.tolerates_drops
    = result.servers.empty()
      && plan.scenario.protocol.factory()->tolerates_drops();
  result.observer = all_nodes.observer;
  result.evaluator = all_nodes.evaluator;
  return result;
}

void cluster::shut_down() const {
  for (const auto& node : nodes)
    caf::anon_send_exit(node, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(evaluator, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(coordinator, caf::exit_reason::user_shutdown);
  for (const auto& x : {membership, network})
    if (x)
      caf::anon_send_exit(x, caf::exit_reason::user_shutdown);
}

evaluator_config make_evaluator_config(const run_plan& plan,
                                       const cluster_services& services) {
  evaluator_config result;
  result.model = plan.model;
  result.options = plan.training.options;
  result.validation = {plan.data.train, plan.validation_samples};
  result.test = test_samples(plan);
  result.chunk = plan.scenario.evaluation_batch_size;
  result.top = plan.scenario.evaluation_top_k;
  result.mean_model = plan.scenario.evaluation_mean_model;
  result.nodes = plan.training.nodes;
  result.servers = plan.training.servers;
  result.has_clients = plan.training.unit == progress_unit::round;
  result.tracks_counter_resets = plan.membership != nullptr;
  result.pool = &services.compute->pool();
  result.observer = services.observer;
  return result;
}

namespace {

template <class Config>
void install_hooks(const cluster_services& services, Config& x) {
  // In this order, restored results bypass the observation log of `states`.
  if (services.from != nullptr)
    services.from->install_hooks(x);
  if (services.states != nullptr)
    services.states->install_hooks(x);
}

} // namespace

void install_snapshot_hooks(const cluster_services& services,
                            coordinator_config& x) {
  install_hooks(services, x);
}

void install_snapshot_hooks(const cluster_services& services,
                            evaluator_config& x) {
  install_hooks(services, x);
}

void install_snapshot_hooks(const cluster_services& services,
                            membership_config& x) {
  install_hooks(services, x);
}

std::shared_ptr<node_environment>
make_node_environment(const run_plan& plan, compute_service& compute,
                      event_sink* events, state_store& states) {
  auto saves_states = plan.membership && plan.membership->restore_own_state;
  return std::make_shared<node_environment>(node_environment{
    plan.training, &compute, events, saves_states ? &states : nullptr,
    std::make_shared<initial_weights>(), nullptr});
}

cluster
start_cluster(caf::actor_system& system, const run_plan& plan,
              const std::shared_ptr<const node_environment>& environment,
              const cluster_services& services) {
  // If a spawn throws, for example out of memory, the other actors would block
  // shutdown forever.
  system.await_actors_before_shutdown(false);
  cluster result;
  auto measure = make_evaluator_config(plan, services);
  std::promise<caf::actor_addr> coordinator_address;
  measure.coordinator = coordinator_address.get_future();
  install_snapshot_hooks(services, measure);
  // On the real clock, the evaluator gets its own thread.
  auto rows = virtual_scheduler::of(system) != nullptr
                ? system.spawn(evaluator, std::move(measure))
                : system.spawn<caf::detached>(evaluator, std::move(measure));
  result.evaluator = caf::actor_cast<caf::actor>(rows);
  for (const auto& own : plan.nodes)
    result.nodes.push_back(system.spawn<node>(environment, own));
  coordinator_config all_nodes;
  for (size_t i = 0; i < result.nodes.size(); ++i)
    all_nodes.nodes.push_back({static_cast<node_id>(i), result.nodes[i]});
  all_nodes.evaluator = result.evaluator;
  for (const auto& x : plan.training.servers)
    all_nodes.servers.push_back(x.server);
  all_nodes.shared_steps = plan.training.protocol->servers().shared_steps;
  all_nodes.has_clients = plan.training.unit == progress_unit::round;
  all_nodes.observer = services.observer;
  install_snapshot_hooks(services, all_nodes);
  if (plan.membership != nullptr) {
    auto rules = make_membership_config(plan, all_nodes);
    install_snapshot_hooks(services, rules);
    all_nodes.membership = system.spawn(membership, std::move(rules));
  }
  result.membership = caf::actor_cast<caf::actor>(all_nodes.membership);
  auto head = system.spawn(coordinator, all_nodes);
  result.coordinator = caf::actor_cast<caf::actor>(head);
  coordinator_address.set_value(result.coordinator.address());
  result.network
    = system.spawn<network_injector>(environment->network, environment->seed);
  std::function<caf::actor(node_id)> resolve_peer;
  if (plan.membership != nullptr)
    resolve_peer
      = [nodes = std::make_shared<const std::vector<caf::actor>>(result.nodes)](
          node_id id) { return (*nodes)[static_cast<size_t>(id)]; };
  for (size_t i = 0; i < result.nodes.size(); ++i) {
    peer_table x;
    for (auto id : plan.nodes[i].out_neighbors)
      x.neighbors.push_back(all_nodes.nodes[static_cast<size_t>(id)]);
    x.coordinator = result.coordinator;
    x.evaluator = result.evaluator;
    x.membership = result.membership;
    x.resolve_peer = resolve_peer;
    x.network = result.network;
    caf::anon_send(result.nodes[i], std::move(x));
  }
  if (services.start)
    caf::anon_send(result.coordinator, start_training{});
  system.await_actors_before_shutdown(true);
  return result;
}

void configure_actors(caf::actor_system_config& config, size_t threads,
                      const run_plan& plan) {
  add_messages(config);
  plan.scenario.messages.configure(config);
  config.set("scheduler.max-threads", threads);
  // Idle work-stealing threads poll about 20,000 times per second.
  config.set("scheduler.policy", caf::atom("sharing"));
}

} // namespace caps
