#pragma once

#include "actors/node/node_context.hpp"
#include "actors/node/step/local_trainer.hpp"

#include <functional>
#include <optional>
#include <string>

namespace caps {

/// Runs the computations that a node's protocol asks for, one at a time. After
/// `start`, the node receives `computed`, and then calls `complete`.
class node_computation {
public:
  /// Takes the samples from `parts.config`.
  /// @param self receives `computed`; it and `parts` must outlive this object
  node_computation(caf::scheduled_actor& self, node_parts& parts);

  /// See `node_context::compute`, and the functions with the same names there.
  void start(model_work work);
  void start(program_work work);
  std::optional<backward_pass> pending_backward_pass() const;
  std::optional<early_gradient> pending_gradient() const;

  gradient_runner& gradients() noexcept { return gradients_; }

  /// Whether a computation has started and its `computed` is not yet handled.
  bool is_computing() const noexcept {
    return gradients_.in_progress() != nullptr;
  }

  /// Whether a snapshot would now have to wait for the computation.
  bool is_result_pending() const noexcept {
    return gradients_.is_running() || trainer_.is_record_pending();
  }

  /// Blocks until a pending computation has its result.
  void wait() const {
    trainer_.settle();
    gradients_.wait();
  }

  /// Calls `read` with the model up to date and the pending job completed. See
  /// `local_trainer::inspect`.
  void inspect(const std::function<void()>& read) { trainer_.inspect(read); }

  /// Call it when all handlers of an event have returned.
  void end_event() { trainer_.end_event(); }

  /// Waits for the pending computation and returns it; null if there is none or
  /// it has thrown.
  const gradient_job* completed_job() const {
    wait();
    if (!is_computing() || !gradients_.succeeds())
      return nullptr;
    return gradients_.in_progress();
  }

  /// Returns the origin of the event that completes the pending computation.
  /// Call it once: the next computation may reuse the job during that event.
  event_origin take_origin() {
    return std::move(gradients_.in_progress()->origin);
  }

  /// Hands the completed gradient to the protocol, unless it was abandoned.
  /// Rethrows an exception of the computation.
  /// @returns the symptom, if the result is not finite and was discarded
  std::optional<std::string> complete();

  /// Starts a deferred computation if it is no longer blocked. A computation is
  /// deferred while the node awaits a membership view for this step, or while
  /// an abandoned computation is still running.
  void start_if_held();

  /// Discards a pending or deferred computation.
  void abandon() noexcept;

  /// Takes over a share of the samples of the nodes that are not among the live
  /// nodes of `view`.
  void inherit_samples(const node_view& view);

  /// Whether no computation is deferred or abandoned, as a run snapshot needs.
  bool is_settled() const noexcept;

private:
  /// @throws input_error if the run does not support `work`
  void check(const model_work& work) const;
  /// Starts the requested computation, unless it must be deferred.
  void launch();

  caf::scheduled_actor& self_;
  node_parts& parts_;
  gradient_runner gradients_;
  /// Mutable because `wait` ends a sequence of local steps. That changes where
  /// a result is computed, but not its value.
  mutable local_trainer trainer_;
  /// Whether a gradient computation is deferred.
  bool is_held_ = false;
  model_work model_work_;
  /// What the deferred or pending computation does in place of a gradient, if
  /// the node runs a launched program.
  std::optional<program_work> program_work_;
};

} // namespace caps
