#pragma once

#include "actors/node/step/gradient_job.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace caps {

/// Consecutive local steps that the Python executor takes without returning the
/// model in between. `local_trainer` creates the sequence, a compute thread
/// calls `run`, and the node reads each step's record as it becomes available.
///
/// The sequence keeps the initial model and optimizer state. If the node needs
/// the model after fewer steps than have run, `commit` repeats those steps.
class step_sequence {
public:
  using duration = compute_service::duration;

  struct planned_step {
    /// The number of steps that the node completes before this one.
    int64_t step = 0;
    std::vector<mini_batch> batches;
    step_rate rate;
  };

  /// @param time_limit the wall-clock time after which the sequence takes only
  ///   one more step. Sequences that share a compute thread each get an equal
  ///   part of this time.
  step_sequence(std::shared_ptr<const node_environment> environment,
                training_state& training, std::vector<planned_step> steps,
                step_correction correction, duration time_limit);

  ~step_sequence();

  const std::vector<planned_step>& plan() const noexcept { return plan_; }

  /// Takes the steps. If a step throws or is not finite, the sequence ends
  /// without a record for it. The node then repeats that step as an ordinary
  /// job, which reports the error.
  void run();

  // -- during `run`, from the node's thread -----------------------------------

  /// Calls `done` once step `index` has a record, or will get none.
  void notify(size_t index, compute_service::completion done);

  std::optional<step_record> record(size_t index) const;

  /// Whether `run` has ended with the model after `count` steps.
  bool has_result(size_t count) const;

  /// Makes `run` end before its next step.
  void cancel() noexcept { is_canceled_ = true; }

  // -- after `run` ------------------------------------------------------------

  /// The number of steps that `run` has begun.
  size_t begun() const noexcept { return begun_; }

  /// Gives `training` the model after the first `count` > 0 steps. Unless
  /// `has_result(count)`, this computes those steps again and may throw the
  /// task's errors. The result of `run` then stays available for a later call.
  void commit(size_t count, training_state& training);

private:
  void train(bool is_speculative, std::function<void(training_session&)> work);
  /// Offers the executor the steps in [`first`, `end`), or the first few of
  /// them. Returns the records of the steps that it took, at least one.
  std::vector<step_record> take_some(training_session& session, size_t first,
                                     size_t end);
  /// Takes the steps and publishes their records, except for the last record,
  /// which it returns. `run` publishes that one together with the final model.
  std::optional<step_record> take_steps(training_session& session);
  /// @pre the caller holds `mutex_`
  void notify_if_due();

  std::shared_ptr<const node_environment> environment_;
  std::vector<planned_step> plan_;
  step_correction correction_;
  duration time_limit_;
  preset_weights start_;
  optimizer_copies optimizers_;
  gradient_tensors result_;
  size_t begun_ = 0;
  std::atomic<bool> is_canceled_ = false;

  /// Guards the members below.
  mutable std::mutex mutex_;
  std::vector<step_record> records_;
  bool has_ended_ = false;
  bool has_result_ = false;
  size_t awaited_ = 0;
  compute_service::completion done_;
};

} // namespace caps
