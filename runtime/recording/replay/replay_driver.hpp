#pragma once

#include "actors/clock/virtual_clock.hpp"
#include "actors/compute/compute_service.hpp"
#include "actors/observation/event_sink.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/replay/pending_deliveries.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// Drives the nodes of every re-execution: verification, the debugger, forks
/// and resumed runs.
///
/// The driver numbers the nodes' events and applies scenario changes between
/// them. From `hold` to `release` it also dictates their order: messages,
/// timers and gradients wait until `execute` delivers them. The actors belong
/// to a `rerun` (only the nodes) or a `resimulation` (the entire run).
class replay_driver final : private event_sink, private compute_service {
public:
  struct options {
    /// Receives and numbers all events; may be null.
    event_sink* recorder = nullptr;
    /// Without a recorder: how often events carry a snapshot of their node.
    std::optional<snapshot_frequency> snapshots{};
    /// Called after each event; may be empty.
    std::function<void(const event_end&)> on_event{};
  };

  /// @param changes may be null
  replay_driver(std::shared_ptr<const change_schedule> changes, options config);

  replay_driver(const replay_driver&) = delete;
  replay_driver& operator=(const replay_driver&) = delete;

  /// Becomes the event sink of `environment`, and applies scenario changes to
  /// it from now on. Call once, before the nodes are spawned.
  void attach(node_environment& environment);

  /// Returns the compute service that the nodes must use if `hold` is called.
  compute_service& wrap_compute(compute_service& inner);

  /// The sequence number of the latest event; 0 before the first.
  int64_t position() const noexcept { return position_; }

  /// Continues after event `sequence`, for nodes restored from a snapshot.
  /// Applies the earlier changes if an environment is attached.
  void seek(int64_t sequence);

  /// Starts holding back all deliveries.
  void hold(rerun_inputs inputs) { held_.emplace(std::move(inputs)); }

  /// @pre between `hold` and `release`
  pending_deliveries& held() { return *held_; }

  /// Delivers a recorded event at its recorded time, runs the node's handler
  /// and returns the divergence from the recording, if any.
  /// @param nodes idle node actors on a `virtual_scheduler`
  /// @pre between `hold` and `release`
  std::optional<divergence> execute(const event_row& recorded,
                                    node_directory& nodes);

  /// Leaves future deliveries to the links and the clock, and returns the held
  /// ones.
  pending_deliveries release();

private:
  /// Numbers an event in the absence of a recorder.
  event_ticket next_ticket(int64_t time);

  // -- implementation of event_sink -------------------------------------------

  event_ticket begin(const event_begin& event) override;
  void end(const event_end& event) override;
  void note(node_id id, const event_ticket& event, bool failure,
            const std::string& text) override;
  std::optional<snapshot_frequency> snapshots() const override;
  run_snapshot_times run_snapshots() const override;
  bool wants_run_snapshot() const override;
  void add_run_snapshot(run_snapshot snapshot) override;
  bool is_replaying() const override { return held_.has_value(); }
  bool take(node_id to, const observed_message& message,
            std::chrono::nanoseconds delay) override;

  // -- implementation of compute_service --------------------------------------

  completion begin(caf::scheduled_actor* self, const cost& step_cost) override;
  compute_pool& pool() override { return compute_->pool(); }

  node_environment* environment_ = nullptr;
  std::shared_ptr<const change_schedule> changes_;
  options options_;
  compute_service* compute_ = nullptr;
  std::optional<pending_deliveries> held_;
  int64_t position_ = 0;
  /// The clock time in nanoseconds from which event times count.
  int64_t time_origin_ = virtual_start.count();
  /// The event that `execute` has delivered, until the node has handled it.
  std::optional<event_row> expected_;
  /// The result of the current `execute` call.
  std::optional<divergence> outcome_;
};

} // namespace caps
