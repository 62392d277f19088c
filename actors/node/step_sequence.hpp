#pragma once

#include "actors/node/gradient_job.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace caps {

/// Consecutive local steps that a worker takes in one request. The node and a
/// compute thread share it. It keeps the model from its start, so that any
/// prefix can be repeated.
class step_sequence {
public:
  using duration = compute_service::duration;

  struct planned_step {
    /// The steps that the node has counted before.
    int64_t step = 0;
    std::vector<mini_batch> batches;
    step_rate rate;
  };

  /// @param time_limit after this real time, the next step is the last. The
  ///   sequences of a process that share a thread also share this time.
  step_sequence(std::shared_ptr<const node_environment> environment,
                training_state& training, std::vector<planned_step> steps,
                step_correction correction, duration time_limit);

  ~step_sequence();

  const std::vector<planned_step>& plan() const noexcept { return plan_; }

  /// Takes the steps. It ends without a record for one that throws or is not
  /// finite, which the node then repeats on its own and reports.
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

  /// Gives `training` the model after `count` > 0 steps. Unless `has_result`,
  /// this repeats them, keeps the result of `run`, and throws the task's
  /// errors.
  void commit(size_t count, training_state& training);

private:
  void train(bool is_speculative, std::function<void(training_session&)> work);
  /// Takes at least one step from `first` on, of a session that stops at `end`.
  std::vector<step_record> take_some(training_session& session, size_t first,
                                     size_t end);
  /// Publishes all records but the last, which it returns.
  std::optional<step_record> take_steps(training_session& session);
  /// Needs the lock.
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
