// The inputs and results of one gradient computation, which the node shares
// with a compute thread. A job may instead compute only the loss, or run a
// function of the protocol.
//
// Personal parameters are those that a node trains for itself and never sends.
// `private_batch` is set under DP-SGD. `missing` flags the parameter tensors
// that got no gradient. `flat_buffer::target` returns the tensor for a vector's
// next version.

#include "actors/node/step/gradient_job.hpp"

#include "actors/node/model/initial_weights.hpp"
#include "actors/node/serialized_state.hpp"
#include "models/io/state_archive.hpp"
#include "models/kernels/norms.hpp"
#include "models/tensor/memory_traffic.hpp"
#include "models/tensor/range_copy.hpp"
#include "models/tensor/state_values.hpp"
#include "models/training/gradient.hpp"

#include <ATen/EmptyTensor.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace caps {

namespace {

/// Call when a forward pass has modified the parameters. Throws at a worker
/// that sends only gradients (no local steps, and not a federated client, which
/// idles between rounds), because the servers would overwrite the change.
void require_own_weights(const node_environment& environment) {
  if (!environment.servers.empty() && environment.protocol->local_steps() == 1
      && !environment.has_idle_nodes)
    throw input_error("the forward pass modified the parameters (as Embedding "
                      "does with max_norm), but the servers would overwrite "
                      "them; use a decentralized protocol or local steps");
}

/// Like `clone`, whose dispatch takes longer than the copy of a few buffers.
at::Tensor copy_of(const at::Tensor& vector) {
  if (!vector.is_cpu())
    return vector.clone();
  at::Tensor result{
    at::detail::empty_cpu(vector.sizes(), vector.scalar_type())};
  copy_range(vector, 0, result, 0, vector.numel());
  return result;
}

/// Splits the job's gradient, [P + Q]. The part of the Q personal parameters
/// goes to `job.personal_gradient`. The shared part is copied to `gradient`,
/// [P], which becomes the job's gradient.
void split_personal_gradient(gradient_job& job, at::Tensor gradient) {
  auto& tensors = job.tensors;
  job.personal_gradient = tensors.gradient.slice(0, gradient.numel()).clone();
  gradient.copy_(tensors.gradient.slice(0, 0, gradient.numel()));
  tensors.gradient = std::move(gradient);
  auto& missing = tensors.missing;
  auto shared = std::min(std::ssize(missing),
                         std::ssize(job.environment->layout().entries()));
  job.personal_missing.assign(missing.begin() + shared, missing.end());
  missing.erase(missing.begin() + shared, missing.end());
}

void visit_function(state_visitor& visitor, std::unique_ptr<function_job>& job,
                    training_state& training) {
  auto has_function = job != nullptr;
  visit_value(visitor, "has_function", has_function);
  if (!has_function)
    return;
  if (!job)
    job = std::make_unique<function_job>(
      function_job{training.copy_optimizers()});
  visit_list(visitor, "results", job->result.values, {},
             [&](const std::string& index, named_tensor& field) {
               visitor.bytes(index + ".name", field.name);
               visit_value(visitor, index + ".value", field.value);
             });
  visit_value(visitor, "has_stepped", job->result.has_stepped);
  if (job->result.has_stepped)
    visit_nested(visitor, "stepped", job->optimizers);
}

} // namespace

step_request request_for(const node_environment& environment,
                         const std::vector<mini_batch>& batches, int64_t step) {
  step_request result{.max_grad_norm = environment.max_grad_norm, .step = step};
  for (const auto& next : batches)
    result.batches.push_back({*environment.train, next.samples,
                              environment.augmentation, next.augmentation_seed,
                              next.dropout_seed, next.node, next.upcoming});
  return result;
}

void gradient_job::bind(training_state& training) {
  auto& vectors = training.vectors();
  tensors.weights = vectors.weights().handle();
  optimizer_step = training.last_step_job();
  // Hundreds of clients may be within a step. Each has a gradient only from
  // `run` until its next job, so that they can take turns with the same memory.
  if (auto has_gradient = !function && !only_evaluates;
      has_gradient && training.idles() && tensors.weights.is_cpu())
    vectors.gradient() = flat_buffer{environment->first->zeros(*environment)};
  else if (has_gradient)
    tensors.gradient = vectors.gradient().target();
  if (auto custom = training.custom_step())
    optimizer = custom->copy_rule();
  buffers_version = vectors.buffers().version();
  if (vectors.layout().buffer_numel() > 0) {
    // Copy the buffers: they may be read or averaged during the computation.
    buffers_before = vectors.buffers().read();
    tensors.buffers = copy_of(vectors.all_buffers());
  }
}

bool gradient_job::is_bound_to(const parameter_vector& vectors) const {
  return tensors.weights.is_same(vectors.weights().handle())
         && buffers_version == vectors.buffers().version();
}

void gradient_job::unbind() {
  tensors = {};
  buffers_before = weights_before = personal_gradient = at::Tensor{};
  optimizer.reset();
}

bool gradient_job::measures_gradient() const {
  return (environment->describe_model().is_on_device
          || !environment->options.device().is_cpu())
         && !function && environment->privacy == nullptr;
}

void gradient_job::measure_gradient() {
  if (measures_gradient() && tensors.gradient.defined())
    tensors.norm = norm(tensors.gradient, {0, tensors.gradient.numel()});
}

void gradient_job::run() {
  // The job may run within any node's event. Do not charge its memory traffic
  // to that node: the modeled step time already includes it.
  memory_traffic_scope uncounted{nullptr};
  auto weights = tensors.weights;
  if (function)
    run_function();
  else if (only_evaluates)
    compute_loss();
  else
    compute_gradient();
  // If the model has changed its parameters, keep the old ones, so that
  // `commit` can merge the change.
  if (tensors.weights.is_same(weights))
    return;
  if (!function)
    require_own_weights(*environment);
  environment->model->fetch(weights);
  weights_before = std::move(weights);
}

void gradient_job::run_function() {
  auto& own = *function;
  auto call = [&](training_session& session) {
    own.optimizers.set_rate(own.rate);
    std::tie(own.result, summary) = session.call(
      own.function, request_for(*environment, batches, step), own.seed);
  };
  environment->model->train(
    tensors, {.data = batches.empty() ? nullptr : environment->train.get(),
              .node = own.node,
              .optimizers = [&] { return own.optimizers.reset(); },
              .work = call});
}

void gradient_job::compute_loss() {
  auto request = request_for(*environment, batches, step);
  request.only_evaluates = true;
  summary = environment->disclosures.release(
    environment->model->step_gradient(tensors, request),
    std::ssize(batches.front().samples));
}

void gradient_job::compute_gradient() {
  auto weights = tensors.weights;
  if (!tensors.gradient.defined()) // at a client; see `bind`
    tensors.gradient = weights.new_empty({weights.numel()});
  // With personal parameters, the task needs room for their gradient too.
  at::Tensor shared_gradient;
  if (const auto& personal = environment->describe_model().personal)
    shared_gradient
      = std::exchange(tensors.gradient,
                      weights.new_empty({weights.numel() + personal->numel()}));
  if (private_batch) {
    summary = private_batch->compute(*environment, tensors);
    if (environment->max_grad_norm > 0)
      clip_gradient_norm(tensors.gradient, environment->max_grad_norm);
  } else {
    auto request = request_for(*environment, batches, step);
    // The recording and the search for divergence then get only the norm.
    request.measures_norm
      = (is_inner_step || measures_gradient())
        && ((environment->events != nullptr
             && environment->disclosures.allows(disclosure::trace))
            || environment->is_elastic);
    request.optimizer = optimizer.get();
    summary = environment->model->step_gradient(tensors, request);
  }
  // A Python executor has measured the norm, and a built-in model may have.
  auto has_norm = environment->describe_model().has_executors;
  if (summary.norm && environment->max_grad_norm == 0
      && !shared_gradient.defined()) {
    tensors.norm = *summary.norm;
    has_norm = true;
  }
  // Remove the statistics that [privacy] withholds before the node sees them.
  auto batch_size
    = private_batch ? summary.samples : std::ssize(batches.front().samples);
  summary = environment->disclosures.release(std::move(summary), batch_size);
  if (shared_gradient.defined())
    split_personal_gradient(*this, std::move(shared_gradient));
  if (attack)
    corrupt_gradient(
      tensors.gradient, *attack,
      derive_seed(batches.front().dropout_seed, no_node, "attack"));
  if (attack || !has_norm)
    measure_gradient();
}

double gradient_job::count() const {
  return environment->describe_model().sums_loss ? 1 : summary.weight();
}

/// `updates_buffers` is false if the protocol does not train on this result.
void gradient_job::commit(training_state& training, bool updates_buffers) {
  auto& target = training.vectors();
  auto held = std::exchange(tensors, {});
  auto before = std::exchange(buffers_before, {});
  if (held.gradient.defined())
    target.gradient().commit(std::move(held.gradient));
  auto start = std::exchange(weights_before, {});
  if (start.defined() && (updates_buffers || !function)) {
    // The job has changed the weights. If the protocol has also changed them
    // meanwhile, add the job's change to the current values.
    const auto& current = target.weights().read();
    target.weights().commit(
      current.is_same(start)
        ? std::move(held.weights)
        : held.weights.where(current.eq(start),
                             held.weights.sub(start).add_(current)));
  }
  if (!before.defined() || !updates_buffers)
    return;
  // The job has the averaged buffers and the node's local tensors in one
  // vector, whereas the node stores them separately.
  training.take_local(held.buffers);
  if (before.numel() == 0)
    return;
  if (before.numel() < held.buffers.numel())
    held.buffers = held.buffers.slice(0, 0, before.numel()).clone();
  auto& buffers = target.buffers();
  if (buffers.version() == buffers_version) {
    buffers.commit(std::move(held.buffers));
    return;
  }
  // The buffers were averaged during the computation, so add only the job's
  // change to them. A change from an infinity, such as an initial running
  // minimum, is undefined, so those elements take the job's value.
  auto merged = held.buffers.sub(before).add_(buffers.read());
  buffers.writable().copy_(merged.where(before.isfinite(), held.buffers));
}

void gradient_job::visit_state(state_visitor& visitor,
                               caf::actor_system& system,
                               training_state& training) {
  visit_value(visitor, "gradient", tensors.gradient);
  if (auto* reader = dynamic_cast<state_reader*>(&visitor)) {
    reader->discard("stays_on_device"); // in snapshots of schema 15
    measure_gradient(); // only a Python task's snapshot has the norm
  }
  if (environment->describe_model().is_dynamic) {
    visit_value(visitor, "weights_before", weights_before);
    if (weights_before.defined())
      visit_value(visitor, "weights", tensors.weights);
    visit_value(visitor, "missing", tensors.missing);
  }
  if (environment->describe_model().has_executors) {
    visit_value(visitor, "is_inner_step", is_inner_step);
    visit_value(visitor, "norm", tensors.norm);
    visit_function(visitor, function, training);
  }
  if (environment->describe_model().personal) {
    visit_value(visitor, "personal_gradient", personal_gradient);
    visit_value(visitor, "personal_missing", personal_missing);
  }
  if (environment->describe_model().has_custom_step) {
    if (!optimizer)
      optimizer = environment->optimizer->make(
        environment->describe_model().layout, environment->options);
    visit_nested(visitor, "optimizer", *optimizer);
  }
  visit_value(visitor, "batch_count", batch_count);
  visit_value(visitor, "ends_after", backward.ends_after);
  if (environment->is_elastic)
    visit_value(visitor, "modeled_time", modeled_time);
  visit_value(visitor, "loss", summary.loss);
  visit_value(visitor, "correct", summary.correct);
  visit_value(visitor, "samples", summary.samples);
  visit_value(visitor, "fractional_count", summary.fractional_count);
  visit_named_values(visitor, "metrics", summary.metrics);
  visit_named_values(visitor, "metric_weights", summary.metric_weights);
  visit_serialized(system, visitor, "stamp", origin.stamp);
  visit_value(visitor, "cause", origin.cause);
  visit_value(visitor, "sent", origin.sent);
}

} // namespace caps
