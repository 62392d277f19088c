// Takes a node through its training steps and federated rounds, as its protocol
// asks. A node that `idles` is a federated client.

#include "actors/node/step/node_stepper.hpp"

#include "actors/node/membership/join_state.hpp"
#include "actors/node/step_counter.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/random_state.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

node_stepper::node_stepper(node_parts& parts, node_computation& computation,
                           std::function<void()> between_steps)
  : parts_(parts), computation_(computation), results_(parts),
    between_steps_(std::move(between_steps)),
    stream_(parts.environment->seed, parts.id(), "protocol") {}

std::unique_ptr<optimizer> node_stepper::make_task_outer_optimizer() {
  const auto& outer = parts_.environment->outer_optimizer;
  if (!outer)
    return nullptr;
  return outer->make_self_scheduling(parameters().layout_ptr(),
                                     parameters().weights().handle().options(),
                                     [this] { return outer_position(); });
}

scheduled_rates node_stepper::rates() const {
  scheduled_rates result{.inner = parts_.training.inner_rate()};
  if (const auto& outer = parts_.environment->outer_optimizer;
      outer && outer->rates)
    result.outer = {.current = outer->rates->rate(1, outer_position()),
                    .first = outer->rates->rate(1, /*position=*/0),
                    .may_amplify = outer->rates->may_amplify()};
  return result;
}

int64_t node_stepper::outer_position() const {
  const auto& environment = *parts_.environment;
  if (const auto& clock = parts_.training.clock();
      environment.times.has_duration())
    return environment.protocol->forms_ring() ? clock.ring().current
                                              : clock.percent();
  // A peer takes the outer step within the last step of a round. A server takes
  // it at the version from which the round started, and its first round may be
  // short.
  auto period = environment.outer_period;
  auto is_server = parts_.config.role == node_role::parameter_server;
  return (step() + (is_server ? period - 1 : 0)) / period;
}

int64_t node_stepper::steps_per_pass() const {
  if (parts_.environment->train->loading().has_unknown_sizes())
    throw input_error("the protocol asks for a pass over a node's samples, but "
                      "Task.train is a stream without __len__; add __len__, or "
                      "give the protocol a number of batches");
  return computation_.gradients().steps_per_pass();
}

void node_stepper::count_gradient(double loss, int64_t correct,
                                  int64_t samples) {
  if (parts_.events.is_traced() && has_batch_statistics())
    parts_.events.add_loss(loss);
  parts_.batches.add_of_worker({loss, correct, samples});
}

// -- steps and rounds ---------------------------------------------------------

void node_stepper::recover(int64_t step, const at::Tensor& weights) {
  parts_.training.resume_from(step, weights, parameters().buffers().read());
  // A reset model is partly untrained, and is not reported. Averaged buffers
  // are not recovered, so a model that has some stays reset.
  if (parameters().layout().averaged_numel() == 0)
    parts_.training.set_reset(false);
  parts_.reporter.models().reset();
}

bool node_stepper::finish_step() {
  const auto& environment = *parts_.environment;
  auto& training = parts_.training;
  auto& reporter = parts_.reporter;
  auto is_repeated = training.steps_to_repeat() > 0;
  count_steps(1);
  training.count_step(now());
  reporter.models().count_step();
  if (is_repeated || training.idles()) // a client reports in `end_round`
    return parts_.status.is_training();
  advance_step_counter(); // only here, because a client's steps have no limit
  if (environment.is_elastic)
    parts_.stalls.updated(now());
  reporter.send_round_if_due();
  // The last step is covered by the final report, at the end of the event.
  if (step() == steps_total()) {
    finish();
    return false;
  }
  auto is_evaluated = training.is_evaluation_due(step());
  if (is_evaluated) {
    if (!results_.ensure_finite(fmt::format("after step {}", step())))
      return false;
    results_.report(node_reporter::trigger::periodic);
  }
  results_.report_if_budget_is_spent();
  reporter.record_weights_if_due();
  if (environment.states && (is_evaluated || training.ends_epoch(step())))
    save_node_checkpoint(parts_);
  // A worker restarts from its last reported step.
  if (reporter.is_progress_due()
      || (is_evaluated && parts_.config.role == node_role::worker))
    reporter.send_progress();
  // Membership views take effect here, between two steps.
  between_steps_();
  return parts_.status.is_training();
}

void node_stepper::end_round() {
  auto reports = parts_.disclosures.allows(disclosure::participation);
  if (reports && parts_.reporter.is_round_unreported())
    results_.report(node_reporter::trigger::periodic);
  parts_.training.release_model();
  parts_.reporter.models().reset();
  results_.report_if_budget_is_spent();
  if (reports)
    parts_.reporter.send_progress();
}

void node_stepper::finish() {
  if (!parts_.training.idles() && step() > 0
      && computation_.gradients().has_unread_samples())
    warn(fmt::format(
      "node {0} never drew a batch, so its samples were not trained on; pass a "
      "function as Task.train, and let it return None for node {0}",
      parts_.id()));
  // No later loss would reveal divergence in the last updates.
  if (results_.ensure_finite("after its last step"))
    parts_.status.conclude();
}

void node_stepper::stop() {
  if (parts_.status.is_training())
    parts_.status.guarded_in_report("stop",
                                    [&] { parts_.protocol->process_stop(); });
  // With a duration, this is how every run ends, so the model is checked.
  if (parts_.environment->times.has_duration() && !parts_.training.idles())
    finish();
  else
    parts_.status.conclude();
}

void node_stepper::visit_state(state_visitor& visitor) {
  parts_.training.visit_state(visitor);
  visit_random(visitor, "protocol stream", stream_);
  computation_.gradients().visit_state(visitor, system(), parts_.training);
  // A restarted node may not have moved its stream to its step yet.
  if (auto& is_restarted = parts_.config.is_restarted;
      is_restarted || is_state_reader(visitor))
    visit_added(visitor, "process",
                [&] { visit_value(visitor, "restarted", is_restarted); });
  parts_.batches.visit_state(visitor);
  if (parts_.privacy)
    parts_.privacy->visit_state(visitor);
}

} // namespace caps
