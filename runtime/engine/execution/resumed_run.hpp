#pragma once

#include "actors/coordination/coordinator.hpp"
#include "actors/evaluation/evaluator.hpp"
#include "actors/membership/membership.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/engine/snapshots/run_archive.hpp"

#include <caf/fwd.hpp>

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

class event_sequencer;
struct actor_handles;

/// Restores a run snapshot, on either clock and in any process. The head's
/// actors (the coordinator, evaluator and membership actor) are spawned with
/// their saved state. Nodes restore theirs by message, and then wait until the
/// coordinator receives `start_training`.
class resumed_run {
public:
  /// `state` and `system` must outlive this object, and it must outlive the
  /// actors.
  /// @throws input_error if the snapshot is corrupt or belongs to another run
  resumed_run(const run_snapshot& state, const run_plan& plan,
              caf::actor_system& system);

  /// Configures an actor of the head to start from its saved state.
  void install_hooks(coordinator_config& config) const;
  void install_hooks(evaluator_config& config) const;
  void install_hooks(membership_config& config) const;

  /// Whether the snapshot has the node, which an on-demand client may lack.
  bool has_state_of(node_id id) const {
    return !state_.nodes[static_cast<size_t>(id)].empty();
  }

  /// Asks the local nodes to restore their state. On the real clock, also
  /// delivers their in-flight messages. Call once.
  /// @param nodes connected but not started, by ascending id
  /// @param events the nodes' event sink; may be null
  /// @param on_restored called once, from any thread, with null or the first
  ///   failure
  void
  restore_nodes(const std::vector<node_handle>& nodes, event_sink* events,
                const std::function<void(std::exception_ptr)>& on_restored);

  /// Virtual clock: calls `restore_nodes`, restores the time and the simulated
  /// network, starts the run and schedules the pending deliveries.
  /// @param actors connected and idle, and configured with all changes up to
  ///   the snapshot
  /// @param nodes the nodes that have an actor, by ascending id
  /// @param sequencer may take over deliveries from the clock; may be null
  /// @throws input_error if the snapshot does not match the run
  void continue_simulation(const actor_handles& actors,
                           const std::vector<node_handle>& nodes,
                           event_sequencer* sequencer);

private:
  /// Re-emits the results from before the snapshot.
  void report_history(run_observer& observer) const;
  /// Real clock: sends a saved message or timer after its remaining delay.
  void deliver(due_delivery pending, const caf::actor& to,
               event_sink* events) const;
  /// Virtual clock: puts a saved delivery back on the clock or into the
  /// network.
  void schedule(due_delivery pending, const actor_handles& actors) const;

  const run_snapshot& state_;
  caf::actor_system& system_;
  /// Whether the snapshot has only released state; see server_snapshot.hpp.
  bool restarts_nodes_;
  /// Virtual clock only: holds the simulated network until that is restored.
  std::optional<state_reader> unread_;
  std::chrono::nanoseconds now_{0};
  std::vector<due_delivery> due_;
  std::shared_ptr<coordinator_state> coordinator_;
  std::shared_ptr<evaluator_state> evaluator_;
  /// Null if membership is fixed.
  std::shared_ptr<membership_record> membership_;
};

} // namespace caps
