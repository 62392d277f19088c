#pragma once

#include "actors/node/node_parts.hpp"
#include "actors/node/step/gradient_runner.hpp"
#include "actors/node/step/step_sequence.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace caps {

/// Speeds up the local steps of a Python task. Copying the model to the Python
/// executor and back for each step is slow, so this class lets the executor
/// take several steps ahead of time, as one `step_sequence`.
///
/// The node still handles one event per step, in which it gets that step's
/// record (loss, norm and duration) but no tensors. A sequence ends at the next
/// step at which the node reports its model.
///
/// If anything accesses the model earlier, say after 3 of 10 steps, those 3
/// steps are computed again from the start of the sequence, and step 4 becomes
/// an ordinary gradient job. Both ways give the same bits, so results never
/// depend on where sequences begin and end.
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

  /// Starts the job that `start` has deferred, as a sequence if possible. This
  /// waits for the end of the event, because handlers may still use the model.
  void end_event();

  /// Returns the record of the pending step, if a sequence has computed it.
  /// Otherwise returns nothing, and the step runs as an ordinary job.
  std::optional<step_record> take_record();

  /// Ends any sequence, and runs the pending step as an ordinary job.
  void settle();

  /// Calls `read` with the model up to date and the pending job completed, as a
  /// snapshot needs. `read` must change neither of them, because a sequence
  /// continues afterward.
  void inspect(const std::function<void()>& read);

  /// Whether the Python executor is still computing the pending step, as part
  /// of a sequence.
  bool is_record_pending() const noexcept {
    return is_job_in_sequence_ && !compute_pool::has_ended(ticket_)
           && !sequence_->record(taken_);
  }

private:
  /// Returns the steps of a new sequence; empty if the job should run alone.
  std::vector<step_sequence::planned_step> plan_steps();
  /// Gives the node the model after the steps that it has taken.
  void end_sequence() noexcept;

  node_parts& parts_;
  gradient_runner& gradients_;
  /// Set while the pending job waits for `end_event`.
  std::optional<compute_service::completion> deferred_;
  std::shared_ptr<step_sequence> sequence_;
  compute_pool::ticket ticket_;
  /// The number of steps whose records the node has taken from the sequence.
  size_t taken_ = 0;
  /// Whether the pending job stands for the sequence's next step.
  bool is_job_in_sequence_ = false;
  /// Ordinary steps to take before trying another sequence. It is set when the
  /// work of a sequence had to be discarded.
  size_t backoff_ = 0;
};

} // namespace caps
