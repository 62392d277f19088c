#pragma once

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/node/node.hpp"
#include "actors/node/state_store.hpp"
#include "actors/observation/run_snapshot.hpp"
#include "models/io/safetensors.hpp"
#include "models/tensor/allocation_route.hpp"
#include "runtime/engine/execution/virtual_compute.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/replay/replay_driver.hpp"

#include <caf/actor_system.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace caps {

/// Re-executes the nodes of a recorded run event by event, for the debugger
/// and `replay --verify`. A `replay_driver` delivers the events.
///
/// Each node receives its messages in the recorded order and at the recorded
/// times, which reproduces runs from either clock. Only recorded deliveries
/// take place, so dropped messages stay dropped, and no evaluation runs. The
/// plan must be built from the recording's scenario. Not thread-safe.
///
/// Only the nodes exist, so the run cannot continue past the recording; use
/// `resimulation` for that.
class rerun {
public:
  /// Starts before the first event. `plan` must outlive this object.
  /// @param threads number of threads that compute gradients, including the
  ///   caller's
  rerun(const run_plan& plan, size_t threads, rerun_inputs inputs = {});

  /// The state needed to resume a rerun of the same plan after an event. Shares
  /// no memory with the original nodes.
  struct snapshot {
    /// The event after which the snapshot was taken.
    int64_t position = 0;
    /// The output of `visit_state` of the nodes that have an actor.
    std::map<node_id, tensor_file> nodes;
    std::map<in_flight_key, in_flight> waiting;
    /// See `pending_deliveries::computations`.
    std::map<node_id, int64_t> computations;

    /// Returns the size of the tensors, excluding messages.
    size_t size_bytes() const;
  };

  /// Resumes from an in-memory snapshot.
  rerun(const run_plan& plan, size_t threads, rerun_inputs inputs,
        const snapshot& from);

  /// Resumes from a recorded run snapshot.
  /// @throws input_error if the snapshot does not match the plan
  rerun(const run_plan& plan, size_t threads, rerun_inputs inputs,
        const run_snapshot& from);

  ~rerun();

  rerun(const rerun&) = delete;
  rerun& operator=(const rerun&) = delete;

  /// Executes the next recorded event and returns the divergence, if any. The
  /// rerun can continue after a numerical difference, but not after an
  /// undeliverable event (`divergence::now` is empty).
  std::optional<divergence> handle(const event_row& next);

  /// Returns the sequence number of the last executed event, or 0 before the
  /// first.
  int64_t position() const noexcept { return driver_.position(); }

  /// Waits for pending computations and takes a snapshot.
  /// @pre `is_settled()`
  snapshot save();

  /// Whether no view change is in progress.
  bool is_settled();

  /// Returns a node for inspecting its parameters, last gradient, optimizer and
  /// step after the last event. The caller must not modify it. With several
  /// threads, the next gradient computation may already have updated its
  /// buffers.
  node& at(node_id id);

  node_id nodes() const noexcept { return nodes_.size(); }

  /// Returns the nodes that have an actor, by ascending id. The others are
  /// clients that have had no event; `at` spawns them.
  std::vector<node_id> spawned() const;

  /// Returns the pending message that `next` will deliver; empty if it has
  /// none.
  caf::message content_for(const event_row& next);

private:
  void restore(node_id id, tensor_file state);
  caf::actor spawn_node(node_id id, bool is_restarted = false);
  void respawn_node(node_id id, bool inherits);

  const run_plan& plan_;
  std::unique_ptr<allocation_route> spill_;
  virtual_compute compute_;
  memory_state_store saved_states_;
  replay_driver driver_;
  std::shared_ptr<node_environment> environment_;
  caf::actor_system_config config_;
  caf::actor_system system_;
  virtual_scheduler& scheduler_;
  caf::actor discard_;
  node_directory nodes_;
  std::set<node_id> started_;
};

} // namespace caps
