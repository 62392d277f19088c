// Takes the result of a completed job into a node's model, metrics and trace.
// With [privacy], `has_batch_statistics` may be false, and losses are withheld.

#include "actors/node/step/gradient_delivery.hpp"

#include "models/kernels/norms.hpp"
#include "models/tensor/memory_traffic.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

namespace caps {

std::optional<std::string>
gradient_delivery::find_divergence(const gradient_job& job) const {
  auto summary = summary_of(job);
  if (!std::isfinite(summary.loss))
    return fmt::format("training loss is {} at step {}", to_text(summary.loss),
                       training_.protocol_step() + 1);
  // An elastic run can recover from a bad gradient, provided that it is caught
  // before it reaches the model or other nodes.
  if (const auto& values = job.tensors.gradient;
      values.defined() && parts_.environment->is_elastic
      && has_batch_statistics()
      && !std::isfinite(job.measures_gradient()
                          ? job.tensors.norm
                          : caps::norm(values, {0, values.numel()})))
    return fmt::format("gradient is not finite at step {}",
                       training_.protocol_step() + 1);
  return std::nullopt;
}

void gradient_delivery::count(const gradient_job& job,
                              std::chrono::nanoseconds elapsed) {
  // Only batches that the node trains on count toward its training metrics.
  // A function counts if it returns a loss or steps the optimizer.
  auto trains = parts_.protocol->trains_on_gradient()
                && (!job.function || job.function->result.has_stepped
                    || job.summary.samples > 0);
  parts_.batches.add_computation(elapsed, trains ? job.batch_count : 0);
  if (!job.only_evaluates && parts_.config.duties.has_data)
    parts_.reporter.work().add_computation(elapsed);
  if (trains && parts_.config.duties.has_data)
    parts_.batches.add(summary_of(job));
  else if (trains)
    parts_.batches.add_of_server(summary_of(job));
}

gradient_ready
gradient_delivery::commit_gradient(gradient_job& job,
                                   const std::optional<step_record>& record) {
  auto summary = summary_of(job);
  // With a record, the Python executor has already applied the step and still
  // holds the tensors, so there is nothing to commit.
  auto norm = record ? record->norm : job.tensors.norm;
  auto has_gradient = record || job.tensors.gradient.defined();
  if (record)
    count_memory_traffic(record->memory_traffic);
  else
    commit_tensors(job);
  if (parts_.events.is_traced() && has_gradient)
    trace_gradient(job, summary.loss, norm);
  else if (parts_.events.is_traced() && has_batch_statistics())
    parts_.events.add_loss(summary.loss);
  return {summary.loss, correct_predictions(summary), summary.samples,
          job.count(), record.has_value()};
}

void gradient_delivery::commit_tensors(gradient_job& job) {
  auto trains = parts_.protocol->trains_on_gradient();
  if (job.tensors.gradient.defined())
    training_.optimizer().missing_gradients(std::move(job.tensors.missing));
  job.commit(training_, trains);
  if (auto personal = std::move(job.personal_gradient);
      personal.defined() && trains)
    training_.step_personal(personal, std::move(job.personal_missing));
  if (auto custom = training_.custom_step(); custom && trains)
    custom->commit_rule(std::move(job.optimizer),
                        training_.vectors().gradient().read());
}

void gradient_delivery::trace_gradient(const gradient_job& job, double loss,
                                       double norm) {
  auto released = has_batch_statistics() ? std::optional{loss} : std::nullopt;
  if (job.is_inner_step && parts_.protocol->trains_on_gradient())
    parts_.events.add_inner_step(training_.protocol_step(), released, norm);
  else if (job.measures_gradient())
    parts_.events.add_gradient_norm(training_.protocol_step(), released, norm);
  else
    parts_.events.add_gradient(
      released, training_.vectors().gradient().read(),
      /*may_be_sent=*/!parts_.config.duties.applies_optimizer);
}

void gradient_delivery::deliver_function(gradient_job& job) {
  auto& result = job.function->result;
  const auto& summary = job.summary;
  auto is_wanted = parts_.protocol->trains_on_gradient();
  auto norm = job.tensors.norm;
  job.commit(training_, is_wanted);
  if (is_wanted && result.has_stepped) {
    training_.take_optimizers(job.function->optimizers);
    training_.optimizer().missing_gradients({}); // they were of an earlier step
  }
  if (parts_.events.is_traced())
    parts_.events.add_function(summary.samples > 0 ? std::optional{summary.loss}
                                                   : std::nullopt,
                               norm, result.values);
  std::erase_if(result.values, [](const named_tensor& field) {
    return field.name == cost_field || field.name == pass_field;
  });
  parts_.protocol->process_function(
    {summary.loss, correct_predictions(summary), summary.samples, job.count()},
    std::move(result));
}

} // namespace caps
