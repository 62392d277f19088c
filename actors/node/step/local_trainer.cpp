// Speeds up the local steps of a Python task, by letting its executor (the
// process that runs the task) take several steps ahead of time. An inner step
// is one that more local steps follow.

#include "actors/node/step/local_trainer.hpp"

#include "messages/base/checked_arithmetic.hpp"

#include <c10/util/ScopeExit.h>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Bounds the memory for the sample indices of a sequence.
constexpr int64_t sequence_samples_max = 1 << 20;

/// Wall-clock limits of a sequence on the virtual and the real clock. They
/// bound how long a signal, such as Ctrl-C, or a message has to wait.
constexpr std::chrono::seconds simulated_sequence_time{10};
constexpr std::chrono::seconds real_sequence_time{2};

/// Ordinary steps to take for each discarded step. Even if a protocol
/// interrupts every sequence, the discarded work thus adds at most a quarter.
constexpr size_t backoff_factor = 4;

} // namespace

local_trainer::~local_trainer() {
  parts_.training.before_access({});
  if (sequence_)
    sequence_->cancel();
}

void local_trainer::start(bool is_local_step,
                          compute_service::completion done) {
  auto& job = *gradients_.in_progress();
  // A running sequence already covers this job if it planned the same step.
  if (sequence_ && is_local_step) {
    const auto& next = sequence_->plan()[taken_];
    is_job_in_sequence_ = next.step == job.step && next.batches == job.batches
                          && next.rate == parts_.training.rate();
  }
  if (is_job_in_sequence_)
    return sequence_->notify(taken_, std::move(done));
  // Binding accesses the model, which ends a sequence that does not match.
  job.bind(parts_.training);
  if (job.is_inner_step && backoff_ == 0) {
    deferred_ = std::move(done);
    return;
  }
  backoff_ -= std::min<size_t>(backoff_, 1);
  gradients_.submit(std::move(done));
}

std::vector<step_sequence::planned_step> local_trainer::plan_steps() {
  const auto& job = *gradients_.in_progress();
  const auto& training = parts_.training;
  if (!parts_.status.is_training() || job.abandoned
      || !job.is_bound_to(training.vectors()))
    return {};
  // Extend the sequence until a handler or a report will need the model.
  auto samples = std::ssize(job.batches) * std::ssize(job.batches[0].samples);
  auto limit = std::min(parts_.protocol->undisturbed_steps(),
                        sequence_samples_max / samples);
  int64_t count = 1;
  while (count < limit && !parts_.reporter.needs_model_after(job.step + count))
    ++count;
  if (count == 1)
    return {};
  std::vector<step_sequence::planned_step> result{
    {job.step, job.batches, training.rate()}};
  // A schedule by time depends on when each step will begin. On the virtual
  // clock, expect the steps to last as long as this one. If a step turns out to
  // have another rate, the sequence ends there.
  auto is_real_clock = static_cast<bool>(*deferred_);
  auto step_time
    = is_real_clock ? step_sequence::duration{0} : job.modeled_time;
  for (auto& batches : gradients_.peek(count - 1)) {
    auto ahead = std::ssize(result);
    auto begins_at = bounded_duration(parts_.messenger.now()
                                      + step_time * static_cast<double>(ahead));
    result.push_back({job.step + ahead, std::move(batches),
                      training.rate_after(ahead, begins_at)});
  }
  return result;
}

void local_trainer::end_event() {
  if (!deferred_)
    return;
  auto steps = plan_steps();
  if (steps.empty())
    return settle();
  auto& training = parts_.training;
  // Only the real clock has a completion callback. There, nodes that share a
  // thread drift apart by up to the time limit, so it must stay well below the
  // communication timeout.
  auto time_limit
    = *deferred_
        ? std::min<step_sequence::duration>(
            real_sequence_time, parts_.environment->communication.timeout / 5)
        : simulated_sequence_time;
  sequence_ = std::make_shared<step_sequence>(
    parts_.environment, training, std::move(steps),
    parts_.protocol->correction(), time_limit);
  sequence_->notify(0, *std::exchange(deferred_, std::nullopt));
  // Free the old gradient to save memory. The job was about to overwrite it, so
  // nothing needs its values.
  auto& job = *gradients_.in_progress();
  if (job.tensors.gradient.is_same(training.vectors().gradient().handle()))
    training.release_gradient();
  job.unbind();
  is_job_in_sequence_ = true;
  taken_ = 0;
  // From here on, the node's copy of the model is stale.
  training.before_access([this] { end_sequence(); });
  ticket_ = parts_.environment->compute->pool().submit(
    [sequence = sequence_] { sequence->run(); }, {}, training.last_step_job());
}

std::optional<step_record> local_trainer::take_record() {
  if (!is_job_in_sequence_)
    return std::nullopt;
  auto& training = parts_.training;
  // The executor took the step speculatively. It is valid only if the node
  // still wants to train, and at the planned learning rate.
  auto is_wanted = !gradients_.in_progress()->abandoned
                   && parts_.protocol->trains_on_gradient()
                   && sequence_->plan()[taken_].rate == training.rate();
  if (is_wanted && !sequence_->record(taken_))
    parts_.environment->compute->pool().finish(ticket_);
  auto record = is_wanted ? sequence_->record(taken_) : std::nullopt;
  if (record) {
    ++taken_;
    is_job_in_sequence_ = false;
    training.note_remote_update(record->missing);
  }
  // End the sequence if it cannot supply this step, or this was its last.
  if (!record || sequence_->has_result(taken_))
    training.catch_up();
  return record;
}

void local_trainer::settle() {
  if (deferred_)
    gradients_.submit(*std::exchange(deferred_, std::nullopt));
  parts_.training.catch_up();
}

void local_trainer::inspect(const std::function<void()>& read) {
  if (!is_job_in_sequence_) {
    settle();
    gradients_.wait();
    return read();
  }
  auto& training = parts_.training;
  auto& job = *gradients_.in_progress();
  auto resume = c10::make_scope_exit([&] {
    job.unbind();
    training.before_access([this] { end_sequence(); });
  });
  // Rebuild the state that the node would have without a sequence: the model
  // after the steps taken, and the gradient of the pending step.
  training.before_access({});
  if (taken_ > 0) {
    parts_.environment->compute->pool().finish(ticket_);
    sequence_->commit(taken_, training);
  }
  training.ensure_gradient();
  job.bind(training);
  gradients_.submit({});
  gradients_.wait();
  read();
}

void local_trainer::end_sequence() noexcept {
  auto sequence = std::exchange(sequence_, nullptr);
  sequence->cancel();
  parts_.environment->compute->pool().finish(std::exchange(ticket_, nullptr));
  if (!sequence->has_result(taken_))
    backoff_ = backoff_factor * sequence->begun();
  try {
    if (taken_ > 0)
      sequence->commit(taken_, parts_.training);
  } catch (const std::exception& problem) {
    // The model is not that of the node's step, so it must not be reported.
    parts_.training.set_reset(true);
    parts_.status.fail_late(
      problem, fmt::format("cannot repeat its last {} local steps: ", taken_));
  }
  parts_.training.ensure_gradient();
  if (std::exchange(is_job_in_sequence_, false))
    parts_.status.guarded([this] {
      gradients_.in_progress()->bind(parts_.training);
      gradients_.submit({}); // the sequence has reported the completion
    });
}

} // namespace caps
