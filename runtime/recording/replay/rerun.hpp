#pragma once

#include "actors/node/node.hpp"
#include "actors/observation/run_snapshot.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/replay/pending_deliveries.hpp"
#include "runtime/recording/store/rows.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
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
  class snapshot;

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

  /// Executes the events of `file` up to and including `until`, and calls
  /// `on_event` after each, and `before_event`, unless empty, before each.
  /// @throws error if an event diverges
  void advance(recording_file& file, int64_t until,
               const std::function<void(const event_row&)>& on_event,
               const std::function<void(const event_row&)>& before_event = {});

  /// Returns the sequence number of the last executed event, or 0 before the
  /// first.
  int64_t position() const noexcept;

  /// Waits for pending computations and takes a snapshot.
  /// @pre `is_settled()`
  std::shared_ptr<const snapshot> save();

  /// Whether no view change is in progress.
  bool is_settled();

  /// Returns the size of the tensors in a snapshot, excluding messages.
  static size_t size_bytes(const snapshot& snapshot);

  /// The event after which a snapshot was taken.
  static int64_t position(const snapshot& saved);

  /// Returns a node for inspecting its parameters, last gradient, optimizer and
  /// step after the last event. The caller must not modify it. With several
  /// threads, the next gradient computation may already have updated its
  /// buffers.
  node& at(node_id id);

  node_id nodes() const noexcept;

  /// Returns the nodes that have an actor, by ascending id. The others are
  /// clients that have had no event; `at` spawns them.
  std::vector<node_id> spawned() const;

  /// Returns the pending message that `next` will deliver; empty if it has
  /// none.
  caf::message content_for(const event_row& next) const;

private:
  class impl;
  std::unique_ptr<impl> impl_;
};

} // namespace caps
