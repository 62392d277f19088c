// A node process, which runs some of the nodes of a run with several processes.
// It connects to the head and its peers, spawns its nodes, and reports its
// traffic until the head ends the run. The hub is the head's actor that tracks
// these processes, and each restart of a process is a new incarnation.

#include "actors/coordination/host.hpp"
#include "messages/base/errors.hpp"
#include "messages/error_code.hpp"
#include "messages/payload_chunks.hpp"
#include "models/kernels/device/device.hpp"
#include "runtime/cluster/control/authorization.hpp"
#include "runtime/cluster/control/file_state_store.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/control/link_config.hpp"
#include "runtime/cluster/control/peer_connections.hpp"
#include "runtime/cluster/control/remote_network.hpp"
#include "runtime/cluster/transport/data_plane.hpp"
#include "runtime/engine/execution/real_process.hpp"
#include "runtime/engine/snapshots/snapshot_assembler.hpp"
#include "runtime/os/crash_handler.hpp"
#include "runtime/os/failure_detector.hpp"
#include "runtime/os/limits.hpp"
#include "runtime/os/shutdown_watchdog.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include <unistd.h>

namespace caps {

namespace {

/// Holds the outcome of the run for this process; the first value set wins.
class run_outcome_latch {
public:
  void set(const run_end& outcome) {
    if (!known_.exchange(true))
      end_.set_value(outcome);
  }

  /// Returns the outcome, or `nullopt` on timeout.
  std::optional<run_end> wait_for(std::chrono::milliseconds time) {
    if (future_.wait_for(time) != std::future_status::ready)
      return std::nullopt;
    return future_.get();
  }

private:
  std::atomic<bool> known_{false};
  std::promise<run_end> end_;
  std::shared_future<run_end> future_ = end_.get_future();
};

/// Time for local peers to accept the connections of a restarted process.
constexpr auto rejoin_connect_timeout = std::chrono::seconds{10};

/// Time for the direct connections to other hosts, which a firewall may block.
constexpr auto direct_connect_timeout = std::chrono::seconds{1};

/// Maximum number of edges per link report.
constexpr size_t report_edges_max = 1000;

template <class T>
std::vector<T> take_report_batch(std::vector<T>& all) {
  auto begin = all.size() - std::min(all.size(), report_edges_max);
  std::vector<T> result(all.begin() + static_cast<ptrdiff_t>(begin), all.end());
  all.resize(begin);
  return result;
}

/// Sends link statistics to the head until the run ends. The interval grows
/// with the number of edges.
run_end report_links(run_outcome_latch& over, data_plane& plane,
                     const launch_spec& spec, const release_policy& disclosures,
                     const caf::actor& hub) {
  constexpr std::chrono::milliseconds interval{250};
  auto delay = interval;
  for (;;) {
    if (auto end = over.wait_for(delay))
      return *end;
    // Traffic counters show in which rounds a client has trained, which the
    // privacy settings may keep secret.
    if (!disclosures.allows(disclosure::participation))
      continue;
    auto all = plane.traffic();
    auto edges = std::max(all.sent.size(), all.received.size());
    delay = interval * (1 + edges / report_edges_max);
    while (!all.sent.empty() || !all.received.empty())
      caf::anon_send(hub, link_report{spec.process, take_report_batch(all.sent),
                                      take_report_batch(all.received),
                                      spec.incarnation});
  }
}

/// Returns the processes that an edge of the plan joins to `own`.
std::set<size_t> neighbors_of(const run_plan& plan, const placement& placement,
                              size_t own) {
  std::set<size_t> result;
  auto add_edge = [&](node_id from, node_id to) {
    if (placement.process_of(from) == own)
      result.insert(placement.process_of(to));
    if (placement.process_of(to) == own)
      result.insert(placement.process_of(from));
  };
  for (const auto& planned : plan.nodes) {
    for (auto to : plan.topology.out[static_cast<size_t>(planned.id)])
      add_edge(planned.id, static_cast<node_id>(to));
    // The planned neighbors differ from the topology while nodes that join late
    // are absent.
    for (auto to : planned.out_neighbors)
      add_edge(planned.id, to);
  }
  return result;
}

std::chrono::nanoseconds shortest_failure_timeout(const run_plan& plan) {
  return plan.membership == nullptr || plan.membership->adaptive
           ? failure_detector::adaptive_min
           : plan.membership->deadline;
}

/// Waits until the other node processes can reach this one, or the run is over.
/// @param peers null if all processes are local
void wait_for_routes(run_outcome_latch& over, const data_plane& plane,
                     std::shared_ptr<const peer_connections> peers,
                     const launch_spec& spec) {
  constexpr std::chrono::milliseconds interval{2};
  auto deadline = std::chrono::steady_clock::now() + rejoin_connect_timeout;
  // After a restart, the local peers must first accept the new sockets.
  for (size_t i = 0; spec.incarnation > 0 && i < spec.sockets.size(); ++i)
    while (plane.is_opening(i) && std::chrono::steady_clock::now() < deadline)
      if (over.wait_for(interval))
        return;
  // Across hosts, it suffices that the head has announced this process. Each
  // peer receives that announcement before the head's later messages.
  while (peers != nullptr && !peers->is_ready())
    if (over.wait_for(interval))
      return;
  // Until two hosts are connected, the head relays their messages. On a thin
  // link, a relayed model would delay that connection and then be sent again.
  deadline = std::chrono::steady_clock::now() + direct_connect_timeout;
  while (peers != nullptr && !peers->is_connected()
         && std::chrono::steady_clock::now() < deadline)
    if (over.wait_for(interval))
      return;
}

data_plane::settings
node_data_plane_settings(const run_plan& plan, const launch_spec& spec,
                         const std::shared_ptr<peer_connections>& peers,
                         const std::shared_ptr<run_outcome_latch>& over) {
  auto head = spec.placement.processes();
  data_plane::settings result;
  for (auto socket : spec.sockets)
    result.streams.push_back(
      socket < 0 ? nullptr : std::make_unique<plain_stream>(socket));
  if (peers) {
    if (result.streams[head] == nullptr)
      result.streams[head] = peers->dial_head();
    result.route = std::bind_front(&peer_connections::handle, peers);
  }
  result.head = head;
  result.limits = limits_of(plan, spec.placement, spec.process);
  result.authorize = [where = spec.placement](size_t process, node_id from,
                                              node_id to,
                                              const caf::message& content) {
    return authorization_error_at_process(where, process, from, to, content);
  };
  result.broken = [over, head](size_t process, const std::string& text) {
    auto peer_name = process == head ? std::string{"the head of the run"}
                                     : fmt::format("process {}", process);
    over->set({exit_code::lost, fmt::format("{}: {}", peer_name, text)});
  };
  result.closed = [over, head](size_t process) {
    // The head detects the loss of other node processes.
    if (process == head)
      over->set(
        {exit_code::lost, "lost the connection to the head of the run"});
  };
  // A slow message holds up those of all nodes of its process.
  result.advanced = [where = std::make_shared<placement>(spec.placement)](
                      size_t process, node_id to, const caf::actor& receiver) {
    if (!where->has(to))
      return;
    caf::anon_send(receiver, node_visit{[=](node& visited) {
                     visited.notice_transfers([&](node_id from) {
                       return where->is_placed_on(from, process);
                     });
                   }});
  };
  return result;
}

/// Describes how the local nodes reach other nodes and the head's actors.
/// Spawns a client of the simulated network, unless that is ideal.
remote_actors peers_of(caf::actor_system& system, const run_plan& plan,
                       const launch_spec& spec,
                       const std::shared_ptr<data_plane>& plane) {
  remote_actors result;
  result.node_proxy
    = [plane, where = spec.placement](node_id from, node_id to) {
        return plane->make_proxy(from, to, where.process_of(to));
      };
  auto head = spec.placement.processes();
  result.head.coordinator = plane->make_proxy(to_host, to_coordinator, head);
  result.head.evaluator = plane->make_proxy(to_host, to_evaluator, head);
  if (plan.membership != nullptr)
    result.head.membership = plane->make_proxy(to_host, to_membership, head);
  if (!plan.training.network->is_ideal())
    result.head.network = spawn_network_client(
      system,
      {spec.incarnation, plane->make_proxy(to_network, to_network, head),
       result.head.coordinator});
  return result;
}

/// Sends this process's shares of run snapshots to the head, and restores its
/// nodes when a run resumes. Must outlive the actors.
class snapshot_endpoint {
public:
  explicit snapshot_endpoint(uint32_t process) : process_(process) {}

  /// Sets the proxy for the head's hub, before the nodes start. It is held
  /// weakly, because it must not outlive the actor system.
  void connect(const caf::actor& hub) { hub_ = hub.address(); }

  void submit(const run_snapshot& share) {
    auto bytes = serialize_share(share);
    std::lock_guard lock{mutex_};
    if (auto hub = caf::actor_cast<caf::actor>(hub_))
      send_snapshot(hub, process_, std::move(bytes));
  }

  /// Reports a failure to `over`.
  void restore(const std::string& bytes, const run_plan& plan,
               caf::actor_system& system, const std::vector<node_handle>& nodes,
               event_sink* events,
               const std::shared_ptr<run_outcome_latch>& over,
               const std::function<void()>& on_success) {
    auto report = [this, over, on_success](const std::exception_ptr& failure) {
      try {
        if (failure)
          std::rethrow_exception(failure);
        snapshot_.nodes.clear(); // the nodes have read their states
        on_success();
      } catch (const std::exception& e) {
        over->set({exit_code::failure,
                   fmt::format("cannot resume: {}", message_of(e))});
      }
    };
    try {
      snapshot_ = deserialize_share(bytes);
      resumed_.emplace(snapshot_, plan, system)
        .restore_nodes(nodes, events, report);
    } catch (...) {
      report(std::current_exception());
    }
  }

private:
  uint32_t process_;
  /// Keeps the chunks of two shares from interleaving.
  std::mutex mutex_;
  caf::actor_addr hub_;
  run_snapshot snapshot_;
  std::optional<resumed_run> resumed_;
};

/// Stops the nodes of a process that is cut off from the head, and saves the
/// state that must survive its restart, such as push-sum's mass (see
/// `protocol::visit_retained_state`). Blocks for up to a second.
void withdraw_nodes(const std::vector<node_handle>& nodes,
                    file_state_store& store) {
  std::vector<std::future<std::string>> states;
  for (const auto& local_node : nodes) {
    auto state = std::make_shared<std::promise<std::string>>();
    states.push_back(state->get_future());
    caf::anon_send(local_node.handle, node_visit{[state](node& visited) {
                     state->set_value(visited.withdraw());
                   }});
  }
  auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{1};
  for (size_t i = 0; i < nodes.size(); ++i)
    if (states[i].wait_until(deadline) == std::future_status::ready)
      store.hand_over(nodes[i].id, states[i].get());
}

/// Passes what `withdraw_nodes` saved to nodes that have not started.
void inherit_states(const std::vector<node_handle>& nodes,
                    file_state_store& store) {
  for (const auto& local_node : nodes) {
    auto inherit = [bytes = store.take_over(local_node.id)](node& visited) {
      try {
        visited.inherit(bytes);
      } catch (const error& e) {
        print_diagnostic("warning: {}\n", e.what());
      }
    };
    caf::anon_send(local_node.handle, node_visit{inherit});
  }
}

/// Fails the run after a crash of this process, and waits for the head to end
/// it. An earlier exit would count as a lost process, which is restarted.
void fail_run_after_crash(const caf::actor& head,
                          const std::vector<node_handle>& nodes,
                          node_id crashed, const std::string& text,
                          run_outcome_latch& over) {
  auto report = [&](node_id id, error_code code, const std::string& reason) {
    caf::anon_send(
      head, node_failed{{id, 0, 0, 0}, static_cast<uint8_t>(code), reason});
  };
  report(crashed, error_code::fault, text);
  for (const auto& other : nodes)
    if (other.id != crashed)
      report(other.id, error_code::node_lost,
             fmt::format("node {} is lost with the process of node {}",
                         other.id, crashed));
  over.wait_for(
    std::chrono::minutes{1}); // the crash handler's timeout is shorter
}

} // namespace

run_end run_node_process(const run_plan& plan, const run_settings& settings,
                         const launch_spec& spec, event_sink* events) {
  auto process = spec.process;
  auto head = spec.placement.processes();
  // Actors, network and clocks need threads in addition to the compute threads.
  ensure_threads(settings.threads, settings.threads + 4);
  // The head renumbers the events when it merges the recording parts, so this
  // process's own numbers would mislead in an error message.
  omit_event_numbers();
  shutdown_watchdog watchdog;
  plan.model->reserve(settings.threads);
  if (auto devices = describe_devices();
      spec.prints_devices && !devices.empty()) {
    print("process {} computes on {}\n", process, devices);
    std::fflush(stdout);
  }
  snapshot_endpoint snapshots{process};
  local_actors local{spec.placement.nodes_of(process), nullptr,
                     std::bind_front(&snapshot_endpoint::submit, &snapshots),
                     spec.incarnation > 0};
  caf::actor_system_config config;
  configure_process(config, settings.threads, plan);
  auto store = std::make_unique<file_state_store>(spec.states);
  auto& states = *store;
  real_process here{plan,   config,  settings.threads, std::move(local),
                    events, nullptr, std::move(store)};
  auto& system = here.system();
  return watchdog.bound([&] {
    auto over = std::make_shared<run_outcome_latch>();
    // Set up the links first, because the nodes need proxies for remote actors.
    std::shared_ptr<peer_connections> peers;
    if (spec.network)
      peers = std::make_shared<peer_connections>(
        spec, neighbors_of(plan, spec.placement, process),
        shortest_failure_timeout(plan));
    auto plane = std::make_shared<data_plane>(
      system, node_data_plane_settings(plan, spec, peers, over));
    auto actors = here.spawn(peers_of(system, plan, spec, plane));
    const auto& nodes = actors.local_nodes();
    // A restarted process continues from the state that its nodes saved in
    // `withdraw_nodes`. In a first incarnation, such files are left over from
    // an earlier head, and any run snapshot supersedes them, so they are
    // discarded.
    if (spec.incarnation > 0)
      inherit_states(nodes, states);
    else
      for (const auto& local_node : nodes)
        states.take_over(local_node.id);
    std::map<node_id, caf::actor> receivers;
    for (const auto& [id, handle] : nodes)
      receivers[id] = handle;
    if (auto network = actors.adopt(actors.get().network))
      receivers[to_network] = network;
    // The host actor receives the hub's messages for the process as a whole.
    host_config host_settings;
    host_settings.process = process;
    host_settings.peer_tables = actors.peer_tables();
    host_settings.hub = plane->make_proxy(to_host, to_hub, head);
    host_settings.on_over = [over](exit_code code) { over->set({code, ""}); };
    host_settings.restore
      = [&, over, nodes](const std::string& bytes,
                         const std::function<void()>& on_success) {
          snapshots.restore(bytes, plan, system, nodes, here.events(), over,
                            on_success);
        };
    snapshots.connect(host_settings.hub);
    process_joined hello{process, getpid(), identity_of(plan)};
    auto hub_proxy = host_settings.hub;
    // A crashed plugin may block all threads of the scheduler, so with plugins
    // the host actor gets its own thread.
    receivers[to_host] = actors.adopt(caf::actor_cast<caf::actor>(
      hello.identity.plugins.empty()
        ? system.spawn(host, std::move(host_settings))
        : system.spawn<caf::detached>(host, std::move(host_settings))));
    plane->start(receivers);
    crash_listener tells_head{[&](const call_site& site,
                                  const std::string& text) {
      auto id = site.node != no_node ? site.node : nodes.at(0).id;
      fail_run_after_crash(
        actors.get().coordinator, nodes, id,
        plan.training.disclosures.release(id, error_code::fault, text), *over);
    }};
    if (spec.streams >= 0)
      plane->take_streams_from(spec.streams);
    if (peers)
      peers->start(*plane);
    // Peers must have their routes before they learn of this process's nodes.
    wait_for_routes(*over, *plane, std::move(peers), spec);
    caf::anon_send(hub_proxy, hello);
    // Always returns: the link to the head and the heartbeat detect a lost
    // head.
    auto end
      = report_links(*over, *plane, spec, plan.training.disclosures, hub_proxy);
    // A reason in `end.text` means that this process was cut off, because the
    // head gives none when it ends the run. Save the nodes' state for a
    // restart, unless the run is on one host, where no restart follows the loss
    // of the head.
    if (!end.text.empty() && plan.membership != nullptr && spec.network)
      withdraw_nodes(nodes, states);
    return end;
  });
}

} // namespace caps
