// One process of a real-clock run: its actor system, and the services that must
// outlive its actors. A single-process run has one. With several processes, the
// head and each node process have their own.

#include "runtime/engine/execution/real_process.hpp"

#include "runtime/engine/planning/task_device.hpp"

#include "messages/actors.hpp"

#include <utility>

namespace caps {

void configure_actors(caf::actor_system_config& config, size_t threads,
                      const run_plan& plan) {
  add_messages(config);
  plan.scenario.messages.configure(config);
  config.set("scheduler.max-threads", threads);
  // Avoid CAF's default, work stealing, whose idle threads poll about 20,000
  // times per second.
  config.set("scheduler.policy", caf::atom("sharing"));
}

real_process::real_process(const run_plan& plan,
                           caf::actor_system_config& config, size_t threads,
                           local_actors local, event_sink* recording,
                           const run_snapshot* from,
                           std::unique_ptr<state_store> states)
  : plan_(plan), local_(std::move(local)), compute_(job_threads(plan, threads)),
    states_(std::move(states)), system_(config) {
  if (recording != nullptr)
    snapshots_.emplace(*recording, plan, system_, local_.nodes, local_.observer,
                       local_.submit);
  environment_ = make_node_environment(plan, compute_, events(), *states_);
  if (from != nullptr)
    resumed_.emplace(*from, plan, system_);
}

run_actors real_process::spawn(const remote_actors& remote) {
  actor_services services{environment_, snapshots_ ? &*snapshots_ : nullptr,
                          resumed()};
  return {system_, plan_, services, local_, remote};
}

} // namespace caps
