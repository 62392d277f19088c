#include "runtime/engine/cluster.hpp"
#include "runtime/engine/completion_observer.hpp"
#include "runtime/engine/distributed_snapshot.hpp"
#include "runtime/engine/real_compute.hpp"
#include "runtime/engine/resumed_run.hpp"
#include "runtime/engine/run.hpp"
#include "runtime/os/limits.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/os/shutdown_watchdog.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/send.hpp>

#include <chrono>
#include <exception>
#include <future>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// How often to check for a stop request.
constexpr auto stop_poll_interval = 100ms;

/// Shuts down the actors on destruction.
class live_cluster {
public:
  explicit live_cluster(cluster actors) : actors_(std::move(actors)) {}
  ~live_cluster() { actors_.shut_down(); }

  live_cluster(const live_cluster&) = delete;
  live_cluster& operator=(const live_cluster&) = delete;

  const cluster& get() const noexcept { return actors_; }

private:
  cluster actors_;
};

/// Restores all nodes and lets them continue.
void resume_cluster(resumed_run& from, const cluster& actors,
                    event_sink* events) {
  std::vector<node_handle> nodes;
  for (const auto& x : actors.nodes)
    nodes.push_back({static_cast<node_id>(nodes.size()), x});
  auto outcome = std::make_shared<std::promise<std::exception_ptr>>();
  auto restored = outcome->get_future();
  from.restore_nodes(
    nodes, events, [outcome](std::exception_ptr x) { outcome->set_value(x); });
  if (auto failure = restored.get())
    std::rethrow_exception(failure);
  caf::anon_send(actors.coordinator, start_training{});
}

run_end supervise_run(completion_observer& watch, const cluster& actors,
                      const run_settings& settings) {
  bool stopping = false;
  while (!watch.wait_for(stop_poll_interval)) {
    watch.report_stall();
    if (!stopping && should_stop_run(settings)) {
      stopping = true;
      caf::anon_send(actors.coordinator, stop_training{});
    }
  }
  return *watch.end();
}

} // namespace

run_end run_real(const run_plan& plan, const run_settings& settings,
                 const run_services& services) {
  // Compute threads plus the evaluator; scheduler and clock threads.
  ensure_threads(settings.threads + 1, settings.threads + 4);
  shutdown_watchdog leaving;
  if (settings.setup != nullptr)
    settings.setup->begin("starting the compute workers");
  plan.model->reserve(settings.threads);
  real_compute compute{settings.threads};
  stall_notice notice{plan.training.nodes};
  completion_observer watch{services.observer, &notice};
  // Objects that actors reference must outlive the actor system.
  std::optional<distributed_snapshot> states;
  memory_state_store saved_states;
  std::optional<resumed_run> from;
  caf::actor_system_config config;
  configure_actors(config, settings.threads, plan);
  caf::actor_system system{config};
  if (services.events != nullptr)
    states.emplace(*services.events, plan, system,
                   all_actors_local(plan, watch));
  auto environment = make_node_environment(
    plan, compute, states ? &*states : nullptr, saved_states);
  if (settings.from != nullptr)
    from.emplace(*settings.from, plan, system);
  return leaving.bound([&] {
    if (settings.setup != nullptr)
      settings.setup->begin("spawning the nodes");
    live_cluster actors{
      start_cluster(system, plan, environment,
                    {&compute, &watch, !from, states ? &*states : nullptr,
                     from ? &*from : nullptr})};
    if (from)
      resume_cluster(*from, actors.get(), environment->events);
    if (settings.setup != nullptr)
      settings.setup->end();
    return supervise_run(watch, actors.get(), settings);
  });
}

} // namespace caps
