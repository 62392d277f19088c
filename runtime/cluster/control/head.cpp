// The head: the process that coordinates a run with several processes. It
// launches the node processes, supervises them until the run ends, and stops
// them. Its hub is the actor that keeps track of those processes.

#include "actors/coordination/hub.hpp"
#include "runtime/cluster/control/authorization.hpp"
#include "runtime/cluster/control/launch.hpp"
#include "runtime/cluster/control/link_config.hpp"
#include "runtime/cluster/control/process_group.hpp"
#include "runtime/cluster/control/remote_network.hpp"
#include "runtime/cluster/transport/data_plane.hpp"
#include "runtime/engine/execution/completion_observer.hpp"
#include "runtime/engine/execution/real_process.hpp"
#include "runtime/engine/snapshots/snapshot_assembler.hpp"
#include "runtime/os/failure_detector.hpp"
#include "runtime/os/limits.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/shutdown_watchdog.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// Returns the time for node processes to exit on their own after the run. They
/// may still be writing models to their recordings, so it grows with the model.
std::chrono::milliseconds exit_grace(const run_plan& plan) {
  constexpr int64_t parameters_per_second = 3'000'000;
  return 5s + plan.model->layout().numel() / parameters_per_second * 1s;
}

/// Interval between checks for the end of the run and for interrupts.
constexpr auto process_poll_interval = 20ms;

/// Scheduler threads for the head's actors. There are two, because the hub may
/// block on the recorder, and the other actors must keep running meanwhile.
constexpr size_t head_actor_threads = 2;

/// @param hub receives protocol violations; set it before the plane starts
data_plane::settings
head_data_plane_settings(const run_plan& plan, const placement& placement,
                         std::vector<std::unique_ptr<byte_stream>> streams,
                         const caf::actor& hub, run_observer& observer) {
  data_plane::settings result;
  result.streams = std::move(streams);
  result.limits = limits_of(plan, placement, placement.processes());
  result.authorize = [placement](size_t process, node_id, node_id to,
                                 const caf::message& content) {
    return authorization_error_at_head(placement, process, to, content);
  };
  result.broken = [&hub](size_t process, const std::string& text) {
    caf::anon_send(hub, process_lost{static_cast<uint32_t>(process), text});
  };
  result.note = [&observer](const std::string& text) {
    print_diagnostic("note: {}\n", text);
    observer.notify(node_event{{}, 0, text});
  };
  return result;
}

/// The processes that are on their way into or out of the run. The head's
/// actors share them with the thread that supervises the run. Thread-safe.
class process_transitions {
public:
  void update(const process_group::events& events) {
    std::lock_guard lock{mutex_};
    for (auto process : events.restarts)
      launch_times_[process] = std::chrono::steady_clock::now();
    for (const auto& loss : events.losses)
      launch_times_.erase(loss.message.process);
  }

  void mark_joined(uint32_t process) {
    std::lock_guard lock{mutex_};
    launch_times_.erase(process);
  }

  /// Whether a process has been loading for over 10 s. If so, the membership
  /// actor waits longer for a server or its workers to rejoin. Newer launches
  /// do not count, because otherwise a process that fails at every start would
  /// keep the run waiting.
  bool is_any_loading() {
    std::lock_guard lock{mutex_};
    return std::ranges::any_of(launch_times_, [](const auto& entry) {
      return std::chrono::steady_clock::now() - entry.second > 10s;
    });
  }

  void release(uint32_t process) {
    std::lock_guard lock{mutex_};
    released_.push_back(process);
  }

  std::vector<uint32_t> take_released() {
    std::lock_guard lock{mutex_};
    return std::exchange(released_, {});
  }

private:
  std::mutex mutex_;
  /// The restarted processes that are alive, but have not joined the run yet.
  std::map<uint32_t, std::chrono::steady_clock::time_point> launch_times_;
  /// The processes whose request to leave has been granted.
  std::vector<uint32_t> released_;
};

/// Describes how the head's actors reach the nodes.
remote_actors node_processes_of(const run_plan& plan,
                                const placement& placement, data_plane& plane,
                                process_transitions& transitions) {
  remote_actors result;
  result.node_proxy = [&plane, &placement](node_id, node_id to) {
    return plane.make_proxy(to_coordinator, to, placement.process_of(to));
  };
  result.received_bytes = plane.payload_counter();
  // Here, heartbeats detect lost processes. The timeout of a change of
  // membership is only a fallback, so it is at least as long as theirs.
  if (plan.membership != nullptr) {
    auto timeout = std::max<std::chrono::nanoseconds>(
      plan.membership->deadline, failure_detector::adaptive_max);
    result.proposal_timeout = timeout;
    result.is_transferring = [&plane, &placement, timeout](node_id id) {
      return plane.is_receiving(placement.process_of(id), timeout);
    };
  }
  result.released
    = std::bind_front(&process_transitions::release, &transitions);
  result.is_process_loading = [&] { return transitions.is_any_loading(); };
  return result;
}

/// Spawns the actor through which node processes reach the network injector.
/// Returns null if the simulated network is ideal.
caf::actor serve_network(caf::actor_system& system, const run_plan& plan,
                         const placement& placement, data_plane& plane,
                         const actor_handles& actors) {
  if (plan.training.network->is_ideal())
    return {};
  std::vector<caf::actor> clients;
  for (size_t i = 0; i < placement.processes(); ++i)
    clients.push_back(plane.make_proxy(to_network, to_network, i));
  return spawn_network_server(system,
                              {actors.network, std::move(clients), placement});
}

/// Spawns the hub, the head's actor that keeps track of the node processes.
/// @param config has only its callbacks for run snapshots set
caf::actor spawn_hub(caf::actor_system& system, const run_plan& plan,
                     process_group& group, process_transitions& transitions,
                     data_plane& plane, const actor_handles& actors,
                     run_observer& observer, hub_config config) {
  for (size_t i = 0; i < group.size(); ++i)
    config.processes.push_back({group.name_of(i),
                                plane.make_proxy(to_hub, to_host, i),
                                group.node_placement().nodes_of(i)});
  config.identity = identity_of(plan);
  config.warn = std::bind_front(&process_group::warn, &group);
  config.on_connected
    = std::bind_front(&process_transitions::mark_joined, &transitions);
  config.snapshot_bytes_max = snapshot_share_bytes_max(plan);
  config.coordinator = actors.coordinator;
  config.membership = caf::actor_cast<membership_actor>(actors.membership);
  config.observer = &observer;
  return caf::actor_cast<caf::actor>(system.spawn(hub, std::move(config)));
}

/// Returns a hub configuration that exchanges run snapshots with the node
/// processes.
/// @param assembler, from may be null
hub_config snapshot_exchange(const placement& placement,
                             snapshot_assembler* assembler,
                             const run_snapshot* from) {
  hub_config result;
  if (from != nullptr)
    result.snapshot_for = [from, placement](uint32_t process) {
      return serialize_share(
        share_to_resume(*from, placement.nodes_of(process)));
    };
  if (assembler != nullptr)
    result.on_snapshot
      = [assembler](uint32_t process, const std::string& text) {
          try {
            assembler->add(process, deserialize_share(text));
          } catch (const error& e) {
            print_diagnostic("warning: process {}: {}\n", process, e.what());
          }
        };
  return result;
}

/// Applies the changes of the process group to the links and the hub.
void apply_events(process_group::events changes, bool is_elastic,
                  data_plane& plane, const caf::actor& hub,
                  run_observer& observer) {
  for (const auto& text : changes.warnings)
    observer.notify(node_event{{}, 0, text, event_severity::warning});
  for (auto& arrived : changes.arrivals)
    plane.replace(arrived.process, std::move(arrived.stream));
  for (const auto& [loss, incarnation] : changes.losses) {
    plane.end(loss.process);
    // Without restarts, no incarnation of the process can return.
    plane.announce({loss.process, is_elastic ? incarnation : UINT32_MAX});
    caf::anon_send(hub, loss);
  }
  for (auto process : changes.leaving)
    caf::anon_send(hub, drain_request{process, {}, /*released=*/false});
}

/// Monitors the processes until the run ends.
run_end supervise_run(completion_observer& watch, const run_settings& settings,
                      process_group& group, const caf::actor& hub,
                      data_plane& plane, process_transitions& transitions) {
  bool stopping = false;
  while (!watch.wait_for(0ms)) {
    auto changes
      = group.poll(process_poll_interval, watch.started() && !stopping);
    transitions.update(changes);
    apply_events(std::move(changes), group.is_elastic(), plane, hub, watch);
    // Dismiss the hosts whose request to leave has been granted. The remaining
    // nodes no longer wait for them.
    for (auto process : transitions.take_released()) {
      group.dismiss(process);
      caf::anon_send(hub, drain_request{process, {}, /*released=*/true});
    }
    if (watch.started()) {
      watch.report_stall();
      if (settings.setup != nullptr)
        settings.setup->end();
    }
    // Ask the nodes to stop, but keep supervising until the run reports its
    // end.
    auto is_interrupted
      = settings.interrupted != nullptr && *settings.interrupted;
    if (!stopping && (is_interrupted || watch.has_stopped_early())) {
      stopping = true;
      caf::anon_send(
        hub, stop_training{/*takes_snapshot=*/!watch.has_stopped_early()});
    }
  }
  return *watch.end();
}

/// Stops all processes. Those still starting up get no grace period.
void stop_processes(process_group& group, const data_plane& plane,
                    exit_code outcome, std::chrono::milliseconds grace) {
  std::vector<uint32_t> starting;
  for (uint32_t i = 0; i < group.size(); ++i)
    if (plane.is_opening(i))
      starting.push_back(i);
  group.finish(outcome, grace, starting);
}

} // namespace

void ensure_head_threads(const run_settings& settings) {
  // The evaluator also computes. Heartbeats, network, clocks and the control
  // plane need further threads.
  ensure_threads(settings.threads + 1,
                 head_actor_threads + settings.processes + 10);
}

run_end run_head(const run_plan& plan, const run_settings& settings,
                 const run_services& services, process_group& group,
                 const placement& placement) {
  shutdown_watchdog watchdog;
  // Launch the node processes, and wait until each has a stream to the head.
  if (settings.setup != nullptr)
    settings.setup->begin("setting up the processes");
  auto streams = group.start(placement);
  if (settings.setup != nullptr)
    settings.setup->delegate_interrupts();
  plan.model->reserve(settings.threads);
  stall_notice notice{plan.training.nodes};
  completion_observer watch{services.observer, &notice};
  // Objects that actors reference must outlive the actor system.
  std::unique_ptr<snapshot_assembler> assembler;
  process_transitions transitions;
  local_actors local{{}, &watch};
  local.finish_requested = settings.finish_requested;
  if (auto recording = services.events) {
    assembler = std::make_unique<snapshot_assembler>(
      placement.nodes_of_processes(),
      std::bind_front(&event_sink::add_run_snapshot, recording));
    local.submit = std::bind_front(&snapshot_assembler::add, assembler.get(),
                                   placement.processes());
  }
  caf::actor_system_config config;
  configure_process(config, head_actor_threads, plan);
  real_process process{
    plan,         config, settings.threads, std::move(local), services.events,
    settings.from};
  return watchdog.bound([&] {
    // Spawn the head's actors. The data plane delivers nothing until `start`,
    // when all of its receivers exist.
    auto& system = process.system();
    caf::actor hub;
    data_plane plane{system,
                     head_data_plane_settings(plan, placement,
                                              std::move(streams), hub, watch)};
    auto remote = node_processes_of(plan, placement, plane, transitions);
    if (assembler)
      remote.last_ended_snapshot = [&] { return assembler->last_ended(); };
    auto owner = process.spawn(remote);
    const auto& actors = owner.get();
    hub = owner.adopt(
      spawn_hub(system, plan, group, transitions, plane, actors, watch,
                snapshot_exchange(placement, assembler.get(), settings.from)));
    std::map<node_id, caf::actor> receivers{
      {to_hub, hub},
      {to_coordinator, actors.coordinator},
      {to_evaluator, actors.evaluator},
      {to_membership, actors.membership},
      {to_network,
       owner.adopt(serve_network(system, plan, placement, plane, actors))}};
    std::erase_if(receivers, [](const auto& entry) { return !entry.second; });
    plane.start(std::move(receivers));
    auto end = supervise_run(watch, settings, group, hub, plane, transitions);
    caf::anon_send(hub, run_over{static_cast<int32_t>(end.code), end.text});
    stop_processes(group, plane, end.code,
                   watch.started() ? exit_grace(plan) : 0ms);
    return end;
  });
}

void ensure_files_for_launch(size_t processes) {
  // Descriptors for results, the recording, networking and temporary use.
  constexpr size_t own = 22;
  // Heartbeats, shared memory, reconnection sockets and the socket mesh.
  ensure_files(own + 6 * processes + processes * (processes + 1));
}

run_end run_processes(const run_plan& plan, const run_settings& settings,
                      const std::filesystem::path& scenario_file,
                      std::shared_ptr<fork_server> forkserver,
                      const run_services& services) {
  ensure_head_threads(settings);
  auto count = settings.processes;
  std::vector<std::string> names;
  for (size_t i = 0; i < count; ++i)
    names.push_back(fmt::format("process {}", i));
  process_group group{
    plan,
    settings,
    {std::move(names), scenario_file, std::nullopt, std::move(forkserver)}};
  // The machine's compute threads are divided among the processes.
  group.add_local_host(count, {std::max<size_t>(1, settings.threads / count)});
  return run_head(plan, settings, services, group,
                  placement::round_robin(plan.training.nodes, count));
}

} // namespace caps
