#pragma once

#include "actors/node/gradient_runner.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/node/step_sequence.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace caps {

/// Has a task's worker take a node's local steps ahead of time, so that the
/// model enters and leaves the worker only once for all of them.
///
/// The node still has one event per step, in which it gets that step's record.
/// A sequence ends where the node will report its model. If anything accesses
/// the model earlier, the steps so far are repeated, and the pending one
/// becomes an ordinary gradient job. Both ways give the same bits, so results
/// never depend on where sequences begin and end.
class local_trainer {
public:
  /// The arguments must outlive this object.
  local_trainer(node_parts& parts, gradient_runner& gradients)
    : parts_(parts), gradients_(gradients) {}

  ~local_trainer();

  local_trainer(const local_trainer&) = delete;
  local_trainer& operator=(const local_trainer&) = delete;

  /// Runs the job that was just drawn, on its own or as part of a sequence.
  /// @param is_local_step whether a plain optimizer step follows it
  void start(bool is_local_step, compute_service::completion done);

  /// Begins a sequence if one is due. Handlers may use the model until now.
  void end_event();

  /// Completes the pending job, if a sequence has its step. Otherwise the job
  /// runs on its own, and this returns nothing.
  std::optional<step_record> take_record();

  /// Makes the pending job, if any, run on its own.
  void settle();

  /// Calls `read` with the model up to date and the pending job completed. It
  /// must change neither, so that a sequence can continue afterward.
  void inspect(const std::function<void()>& read);

private:
  std::vector<step_sequence::planned_step> plan_steps();
  /// Gives the node the model after the steps that it has taken.
  void end_sequence() noexcept;

  node_parts& parts_;
  gradient_runner& gradients_;
  /// Set while the pending job waits for `end_event`.
  std::optional<compute_service::completion> deferred_;
  std::shared_ptr<step_sequence> sequence_;
  compute_pool::ticket ticket_;
  /// The records that the node has taken from the sequence.
  size_t taken_ = 0;
  /// Whether the pending job stands for the sequence's next step.
  bool is_job_in_sequence_ = false;
  /// Steps until the next sequence, after one whose work was discarded.
  size_t backoff_ = 0;
};

} // namespace caps
