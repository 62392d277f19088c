// Runs the computations that a node's protocol asks for, one at a time: a
// gradient, a function of a Python protocol, or the simulated work of a
// launched program. A view is a numbered list of the live nodes.

#include "actors/node/step/node_computation.hpp"

#include "actors/clock/virtual_scheduler.hpp"
#include "actors/node/step/gradient_delivery.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

node_computation::node_computation(caf::scheduled_actor& self,
                                   node_parts& parts)
  : self_(self), parts_(parts),
    gradients_(parts.environment, parts.id(), std::move(parts.config.shard),
               parts.privacy.get()),
    trainer_(parts, gradients_) {}

void node_computation::check(const model_work& work) const {
  const auto& model = parts_.environment->describe_model();
  if (work.function && parts_.privacy)
    throw input_error(
      "compute would give the protocol the training data without the noise of "
      "[privacy]; use gradient and train, or remove [privacy]");
  if (work.function && !model.has_executors)
    throw input_error("compute needs a PyTorch module; set task.python, "
                      "without target.timing_only");
  if (work.function && !parts_.config.attacks.empty())
    throw input_error(
      "a Byzantine fault cannot corrupt the results of compute; remove it, and "
      "let the function attack at this node");
  if (work.function && parts_.config.part.numel != model.layout->numel())
    throw input_error(
      "a server can compute only if it has the whole model; use one server");
  if (work.same_batch && parts_.privacy
      && parts_.privacy->config().mode == privacy_mode::gradients)
    throw input_error(
      "a second gradient on the same batch would void the accounting of "
      "DP-SGD; draw a new batch, or remove [privacy]");
  if (work.same_batch && !work.function && model.has_custom_step)
    throw input_error("Task.step takes a whole step, so it has no second "
                      "gradient; use Task.loss");
}

void node_computation::start(model_work work) {
  check(work);
  model_work_ = std::move(work);
  launch();
}

void node_computation::start(program_work work) {
  program_work_ = std::move(work);
  launch();
}

void node_computation::launch() {
  auto step = parts_.training.protocol_step();
  // Defer the computation if the node awaits a view that may take effect at
  // this step, or if a job from before it went offline is still running.
  is_held_ = parts_.views.holds(step) || is_computing();
  if (is_held_)
    return;
  auto backlog = parts_.device.begin_gradient(parts_.messenger.now());
  if (program_work_) {
    gradients_.start(&self_, *program_work_);
  } else {
    auto work = std::exchange(model_work_, {});
    if (work.local_steps > 0)
      parts_.training.begin_local_step(parts_.messenger.now());
    auto& job
      = gradients_.draw(work, parts_.training, parts_.config.compute, backlog);
    job.step = step;
    job.attack = parts_.attack();
    auto is_simulated
      = virtual_scheduler::of(parts_.messenger.system()) != nullptr;
    auto awaits_cost
      = is_simulated && work.function
        && find_value(work.function->arguments, cost_field).defined();
    if (parts_.training.idles() && is_simulated && !awaits_cost)
      job.due = parts_.messenger.now() + job.backward.ends_after;
    // The Python executor may take the whole step, unless privacy noise or an
    // attack must be applied to each gradient, which happens in C++.
    auto is_local = work.local_steps > 0 && !job.private_batch
                    && parts_.config.attacks.empty()
                    && parts_.environment->describe_model().has_executors;
    job.is_inner_step
      = is_local && work.local_steps > 1 && !parts_.training.is_last_step();
    auto& service = *parts_.environment->compute;
    if (awaits_cost) {
      // Simulated time cannot advance until the function has said when it ends.
      trainer_.start(is_local, {});
      gradients_.charge_returned_cost();
      service.begin(&self_, job.cost);
    } else {
      trainer_.start(is_local, service.begin(&self_, job.cost));
    }
  }
  parts_.events.begin_computation(step, gradients_.in_progress()->origin);
}

std::optional<std::string> node_computation::complete() {
  auto elapsed = parts_.device.end_gradient(parts_.messenger.now());
  auto record = trainer_.take_record();
  parts_.training.end_local_step();
  // The node has gone offline since this job began.
  if (gradients_.in_progress()->abandoned) {
    gradients_.drop();
    start_if_held();
    return std::nullopt;
  }
  auto job = gradients_.take();
  // A paused node sees the result only when it resumes. Do not count the pause
  // as compute time.
  if (parts_.environment->is_elastic
      && virtual_scheduler::of(parts_.messenger.system()) != nullptr)
    elapsed = std::min(elapsed, job->modeled_time);
  if (std::exchange(program_work_, std::nullopt)) {
    parts_.batches.add_computation(elapsed, /*batches=*/0);
    parts_.reporter.work().add_computation(elapsed);
    parts_.protocol->process_gradient({});
    return std::nullopt;
  }
  if (record)
    job->summary = record->summary;
  gradient_delivery delivery{parts_};
  if (auto symptom = delivery.find_divergence(*job))
    return symptom;
  delivery.count(*job, elapsed);
  if (job->function) {
    delivery.deliver_function(*job);
    return std::nullopt;
  }
  auto batch = delivery.commit_gradient(*job, record);
  // Recycle the job first, so that the protocol's next computation can reuse
  // it.
  gradients_.recycle(std::move(job));
  parts_.protocol->process_gradient(batch);
  return std::nullopt;
}

std::optional<backward_pass> node_computation::pending_backward_pass() const {
  if (!is_computing() || !is_settled())
    return std::nullopt;
  return gradients_.in_progress()->backward;
}

std::optional<early_gradient> node_computation::pending_gradient() const {
  if (!is_settled() || completed_job() == nullptr
      || !gradients_.in_progress()->tensors.gradient.defined())
    return std::nullopt;
  const auto& job = *gradients_.in_progress();
  return early_gradient{job.tensors.gradient, job.count()};
}

void node_computation::abandon() noexcept {
  is_held_ = false;
  gradients_.abandon();
}

void node_computation::inherit_samples(const node_view& view) {
  if (auto samples = gradients_.inherit(view.number, view.live_nodes))
    parts_.reporter.note(
      fmt::format("node {} trains on {} samples of absent nodes, starting with "
                  "its next pass",
                  parts_.id(), *samples));
}

bool node_computation::is_settled() const noexcept {
  auto job = gradients_.in_progress();
  return !is_held_ && (job == nullptr || !job->abandoned);
}

void node_computation::start_if_held() {
  if (is_held_ && parts_.status.is_training())
    launch();
}

} // namespace caps
