#pragma once

#include "runtime/engine/execution/real_compute.hpp"
#include "runtime/engine/execution/resumed_run.hpp"
#include "runtime/engine/execution/run_actors.hpp"
#include "runtime/engine/snapshots/distributed_snapshot.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <memory>
#include <optional>

namespace caps {

/// Configures an actor system for the real clock.
void configure_actors(caf::actor_system_config& config, size_t threads,
                      const run_plan& plan);

/// One process of a real-clock run: its actor system, and the services that
/// must outlive its actors. It takes run snapshots if the run is recorded.
class real_process {
public:
  /// All referenced objects must outlive this one.
  /// @param threads number of compute threads
  /// @param recording receives the events of the local nodes; may be null
  /// @param from the snapshot to resume from; may be null
  /// @param states where the nodes save their state, if rejoining nodes restore
  ///   their own
  /// @throws input_error if `from` is corrupt or belongs to another run
  real_process(const run_plan& plan, caf::actor_system_config& config,
               size_t threads, local_actors local, event_sink* recording,
               const run_snapshot* from,
               std::unique_ptr<state_store> states
               = std::make_unique<memory_state_store>());

  ~real_process() { compute_.disconnect(); }

  caf::actor_system& system() noexcept { return system_; }

  /// Returns the nodes' event sink; null if the run is not recorded.
  event_sink* events() noexcept { return snapshots_ ? &*snapshots_ : nullptr; }

  /// Returns null in a new run.
  resumed_run* resumed() noexcept { return resumed_ ? &*resumed_ : nullptr; }

  /// Spawns the local actors. Call once, and destroy the result first.
  run_actors spawn(const remote_actors& remote = {});

private:
  const run_plan& plan_;
  local_actors local_;
  std::shared_ptr<const node_environment> environment_;
  real_compute compute_;
  std::unique_ptr<state_store> states_;
  std::optional<distributed_snapshot> snapshots_;
  std::optional<resumed_run> resumed_;
  /// Declared last, because its destructor waits for the actors.
  caf::actor_system system_;
};

} // namespace caps
