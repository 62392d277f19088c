#pragma once

#include "actors/clock/virtual_clock.hpp"
#include "actors/coordination/actor_handles.hpp"
#include "actors/membership/membership.hpp"
#include "actors/observation/run_snapshot.hpp"
#include "runtime/engine/snapshots/observation_log.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"

#include <chrono>
#include <optional>
#include <vector>

namespace caps {

class network_injector;

/// Schedules a message for delivery to `to` at the simulated `time`.
void schedule_on_clock(virtual_clock& clock, std::chrono::nanoseconds time,
                       const caf::actor& to, caf::message content);

/// Returns the state of the membership actor, which must exist and be idle.
membership_state& membership_of(const actor_handles& actors);

/// Saves or restores the simulated links and transfers of idle actors.
void visit_network(state_visitor& visitor, const actor_handles& actors);

/// Takes run snapshots on the virtual clock; `resumed_run` restores them. It
/// accesses the state of the actors directly, which is safe while none of them
/// runs. `run_virtual` also uses it to apply the faults and network of a fork.
class sim_snapshotter {
public:
  /// All arguments must outlive this object.
  sim_snapshotter(const actor_handles& actors, caf::actor_system& system,
                  virtual_clock& clock);

  /// Takes a snapshot after waiting for running computations. Call it when no
  /// actor is ready. Returns `nullopt` if the state cannot be saved right now:
  /// while the run is stopping, during a change of the configuration or the
  /// membership, during a pause or a partition, before the network has computed
  /// the rates of new transfers, or if `deliveries` fails.
  /// @param observed metrics since the previous snapshot; cleared on success
  /// @throws error if a pending message has an unregistered attachment
  std::optional<run_snapshot> capture(observation_log& observed);

  /// Has the nodes' current models saved, as if the run had stopped. This sends
  /// no message, so it changes no event, and the actors need not be idle.
  void save_models();

  /// Marks the start of a run whose nodes are started by the caller.
  void begin(run_observer& observer);

  /// Lets the nodes rejoin whose process was down at the restored snapshot.
  void readmit_absent_nodes();

  /// Replaces the faults that have not been injected yet, unless `rules` is
  /// null or already in effect. Call it when no actor is ready.
  void change_faults(const std::shared_ptr<const membership_rules>& rules);

  /// Like `change_faults`, for a run with fixed membership, whose nodes keep
  /// the timers of their own crashes. Call it when no actor is ready.
  void change_crash_times(const node_environment& environment);

  /// Makes `next` the network of `environment`, unless the rates of new
  /// transfers are still to be computed. Call it whenever no actor is ready, so
  /// that a skipped change is applied later.
  void change_network(const std::shared_ptr<const network_topology>& next,
                      node_environment& environment);

private:
  network_injector& network() const;
  /// Returns all pending deliveries, or `nullopt` if one cannot be saved.
  std::optional<std::vector<due_delivery>> deliveries() const;
  std::optional<due_delivery>
  delivery_of(const virtual_clock::delivery& scheduled) const;

  const actor_handles& actors_;
  caf::actor_system& system_;
  virtual_clock& clock_;
  /// The change that `change_crash_times` has handled last.
  std::shared_ptr<const std::vector<node_config>> handled_config_;
};

} // namespace caps
