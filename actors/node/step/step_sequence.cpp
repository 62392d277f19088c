// Consecutive local steps that the Python executor, the process that runs the
// task, takes ahead of the node and without returning the model in between.
// Each step has a record of its loss, norm and time.

#include "actors/node/step/step_sequence.hpp"

#include "models/io/state_archive.hpp"
#include "models/tensor/memory_traffic.hpp"

#include <ATen/ops/empty_like.h>
#include <c10/util/ScopeExit.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

/// The sequences of this process. The ratio of running to existing sequences is
/// the part of the time limit that each of them gets.
std::atomic<int64_t> existing_sequences = 0;
std::atomic<int64_t> running_sequences = 0;

/// Limits of one request to the Python executor. Offering several steps saves
/// round trips. But steps that the executor does not take must be sent again,
/// which is cheap only while they are few and small.
constexpr size_t offered_steps_max = 16;
constexpr size_t offered_samples_max = 4096;

} // namespace

step_sequence::step_sequence(
  std::shared_ptr<const node_environment> environment, training_state& training,
  std::vector<planned_step> steps, step_correction correction,
  duration time_limit)
  : environment_(std::move(environment)), plan_(std::move(steps)),
    correction_(std::move(correction)), time_limit_(time_limit),
    start_{training.vectors().weights().handle(),
           training.vectors().all_buffers()},
    optimizers_(training.copy_optimizers()) {
  ++existing_sequences;
}

step_sequence::~step_sequence() {
  --existing_sequences;
}

void step_sequence::train(bool is_speculative,
                          std::function<void(training_session&)> work) {
  memory_traffic_scope uncounted{nullptr};
  result_
    = {start_.weights, at::empty_like(start_.weights), start_.buffers.clone()};
  environment_->model->train(
    result_, {.data = environment_->train.get(),
              .node = plan_.front().batches.front().node,
              .optimizers = [this] { return optimizers_.reset(); },
              .work = std::move(work),
              .correction = correction_,
              .is_speculative = is_speculative});
}

std::vector<step_record> step_sequence::take_some(training_session& session,
                                                  size_t first, size_t end) {
  std::vector<session_step> offered;
  for (size_t samples = 0;
       offered.size() < std::min(end - first, offered_steps_max)
       && samples < offered_samples_max;) {
    const auto& [step, batches, rate] = plan_[first + offered.size()];
    auto request = request_for(*environment_, batches, step);
    request.measures_norm
      = (environment_->events != nullptr
         && environment_->disclosures.allows(disclosure::trace))
        || environment_->is_elastic;
    offered.push_back({std::move(request), rate});
    samples += batches.size() * batches.front().samples.size();
  }
  auto result = session.steps(offered, first + offered.size() == end);
  // Remove the statistics that [privacy] withholds.
  for (auto index = first; auto& taken : result)
    taken.summary = environment_->disclosures.release(
      std::move(taken.summary),
      std::ssize(plan_[index++].batches.front().samples));
  return result;
}

std::optional<step_record>
step_sequence::take_steps(training_session& session) {
  duration spent{0};
  for (size_t index = 0; !is_canceled_;) {
    // If the executor was lost, its replacement starts again at step 0. It must
    // not stop among the steps that already have a record.
    auto is_new = !record(index);
    auto share
      = time_limit_ * running_sequences.load() / existing_sequences.load();
    auto end = is_new && spent > share ? index + 1 : plan_.size();
    ++begun_; // also if it throws
    auto records = take_some(session, index, end);
    begun_ += records.size() - 1;
    std::lock_guard lock{mutex_};
    for (auto& taken : records) {
      spent += taken.time;
      if (!std::isfinite(taken.summary.loss + taken.norm))
        return std::nullopt;
      if (++index == end)
        return std::move(taken);
      if (index > records_.size())
        records_.push_back(std::move(taken));
    }
    notify_if_due();
  }
  return std::nullopt;
}

void step_sequence::run() {
  std::optional<step_record> last;
  ++running_sequences;
  try {
    if (!is_canceled_)
      train(/*is_speculative=*/true,
            [&](training_session& session) { last = take_steps(session); });
  } catch (const std::exception&) {
    last.reset();
  }
  --running_sequences;
  std::lock_guard lock{mutex_};
  has_ended_ = true;
  has_result_ = last.has_value();
  if (last)
    records_.push_back(std::move(*last));
  notify_if_due();
}

void step_sequence::notify(size_t index, compute_service::completion done) {
  std::lock_guard lock{mutex_};
  awaited_ = index;
  done_ = std::move(done);
  notify_if_due();
}

void step_sequence::notify_if_due() {
  auto has_record = awaited_ < records_.size();
  if (done_ && (has_record || has_ended_))
    std::exchange(done_,
                  {})(has_record ? records_[awaited_].time : duration{0});
}

std::optional<step_record> step_sequence::record(size_t index) const {
  std::lock_guard lock{mutex_};
  if (index >= records_.size())
    return std::nullopt;
  return records_[index];
}

bool step_sequence::has_result(size_t count) const {
  std::lock_guard lock{mutex_};
  return has_result_ && count == records_.size();
}

void step_sequence::commit(size_t count, training_state& training) {
  auto hand_over = [&] {
    // Single steps would subtract the drift here, after the optimizer's step.
    if (correction_.drift.defined())
      environment_->model->fetch(result_.weights);
    training.take_vectors(std::exchange(result_, {}),
                          !correction_.drift.defined()
                            && optimizers_.shared().is_remote());
    training.take_optimizers(optimizers_);
  };
  if (has_result(count))
    return hand_over();
  // Repeating the steps overwrites the result of `run`. Restore it afterward,
  // because the sequence continues after `local_trainer::inspect`.
  state_writer final_state;
  optimizers_.visit_state(final_state);
  auto keep_result = c10::make_scope_exit([&, vectors = result_] {
    result_ = vectors;
    state_reader reader{final_state.contents(), "the optimizer",
                        start_.weights.device()};
    optimizers_.visit_state(reader);
  });
  train(/*is_speculative=*/false, [&](training_session& session) {
    for (size_t index = 0; index < count;)
      index += take_some(session, index, count).size();
  });
  hand_over();
}

} // namespace caps
