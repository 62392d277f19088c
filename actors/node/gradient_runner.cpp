#include "actors/node/gradient_runner.hpp"

#include "actors/node/serialized_state.hpp"
#include "models/data/resharding.hpp"
#include "models/io/state_archive.hpp"
#include "models/kernels/device/thread_stream.hpp"
#include "models/tensor/memory_traffic.hpp"
#include "models/tensor/random_state.hpp"
#include "models/tensor/state_values.hpp"
#include "models/tensor/target_model.hpp"
#include "models/training/accumulation.hpp"

#include <caf/scheduled_actor.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Returns `after - before`; undefined if they are the same tensor.
at::Tensor forward_change(const node_environment& environment,
                          const at::Tensor& before, const at::Tensor& after) {
  if (after.is_same(before))
    return {};
  // These workers send only gradients, so the change would be lost.
  if (!environment.servers.empty() && environment.protocol->local_steps() == 1
      && !environment.has_idle_nodes)
    throw input_error("the forward pass modified the parameters (as Embedding "
                      "does with max_norm), but the servers would overwrite "
                      "them; use a decentralized protocol or local steps");
  return after.sub(before);
}

/// Moves the personal parameters' part of the job's gradient [P + Q] out of its
/// tensors, which get the shared part in `gradient`, [P].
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

/// The head cannot hash private data, so each node's state has the digest.
/// @throws data_error if the restored digest is not that of the data
void visit_data_digest(state_visitor& visitor, const dataset& data,
                       node_id id) {
  auto digest = data.load_node(id).digest;
  auto saved = digest;
  visit_value(visitor, "data_digest", saved);
  if (saved != digest)
    throw data_error(fmt::format(
      "the training data of node {} has changed since the run started; restore "
      "it, or start a new run from saved weights with model.init_from",
      id));
}

} // namespace

void gradient_job::run() {
  // The step time covers the job, which may run within any node's event.
  memory_traffic_scope uncounted{nullptr};
  auto compute = [this](gradient_tensors& target, size_t index) {
    const auto& next = batches[index];
    return environment->model->gradient(
      target, {*environment->train, next.samples, environment->augmentation,
               next.augmentation_seed, next.dropout_seed, optimizer.get(),
               next.node, next.upcoming});
  };
  auto weights = tensors.weights;
  at::Tensor shared_gradient;
  if (const auto& personal = environment->describe_model().personal)
    shared_gradient
      = std::exchange(tensors.gradient,
                      weights.new_empty({weights.numel() + personal->numel()}));
  summary
    = private_batch
        ? private_batch->compute(*environment, tensors)
        : accumulate_gradient(tensors, batches.size(),
                              environment->describe_model().sums_loss, compute);
  auto batch_size
    = private_batch ? summary.samples : std::ssize(batches.front().samples);
  summary = environment->disclosures.release(std::move(summary), batch_size);
  if (environment->max_grad_norm > 0)
    clip_gradient_norm(tensors.gradient, environment->max_grad_norm);
  if (shared_gradient.defined())
    split_personal_gradient(*this, std::move(shared_gradient));
  if (attack)
    corrupt_gradient(
      tensors.gradient, *attack,
      derive_seed(batches.front().dropout_seed, no_node, "attack"));
  weights_change = forward_change(*environment, weights, tensors.weights);
}

double gradient_job::count() const {
  return environment->describe_model().sums_loss ? 1 : summary.weight();
}

void gradient_job::commit(parameter_vector& target, bool updates_buffers) {
  auto held = std::exchange(tensors, {});
  auto before = std::exchange(buffers_before, {});
  target.gradient().commit(std::move(held.gradient));
  if (weights_change.defined())
    target.weights().writable().add_(std::exchange(weights_change, {}));
  if (!before.defined() || !updates_buffers)
    return;
  if (auto averaged = before.numel(); averaged < held.buffers.numel()) {
    target.local().commit(held.buffers.slice(0, averaged).clone());
    held.buffers = held.buffers.slice(0, 0, averaged).clone();
  }
  auto& buffers = target.buffers();
  if (buffers.version() == buffers_version) {
    buffers.commit(std::move(held.buffers));
    return;
  }
  // The buffers were averaged during the computation, so apply its change.
  // There is no change from an infinity, such as an initial running minimum.
  auto merged = held.buffers.sub(before).add_(buffers.read());
  buffers.writable().copy_(merged.where(before.isfinite(), held.buffers));
}

void gradient_job::visit_state(state_visitor& visitor,
                               caf::actor_system& system) {
  visit_value(visitor, "gradient", tensors.gradient);
  if (environment->describe_model().is_dynamic) {
    visit_value(visitor, "weights_change", weights_change);
    visit_value(visitor, "missing", tensors.missing);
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
  if (environment->is_elastic)
    visit_value(visitor, "modeled_time", modeled_time);
  visit_value(visitor, "loss", summary.loss);
  visit_value(visitor, "correct", summary.correct);
  visit_value(visitor, "samples", summary.samples);
  visit_value(visitor, "fractional_count", summary.fractional_count);
  visit_named_values(visitor, "metrics", summary.metrics);
  visit_serialized(system, visitor, "stamp", origin.stamp);
  visit_value(visitor, "cause", origin.cause);
  visit_value(visitor, "sent", origin.sent);
}

gradient_runner::gradient_runner(
  std::shared_ptr<const node_environment> environment, node_id id,
  bool has_data, std::vector<int64_t> shard, privacy_budget* privacy)
  : environment_(std::move(environment)), id_(id),
    privacy_(privacy != nullptr
                 && privacy->config().mode == privacy_mode::gradients
               ? privacy
               : nullptr),
    time_stream_(environment_->seed, id, "compute time"),
    dropout_stream_(environment_->seed, id, "dropout") {
  if (const auto& shared = environment_->shared)
    members_.assign(shared->live_nodes.begin(), shared->live_nodes.end());
  if (!has_data || environment_->train == nullptr)
    return;
  sampler_.emplace(std::move(shard), environment_->sampling,
                   shuffle_stream(environment_->seed, id),
                   own_batches(environment_->train, id));
  if (!environment_->shared)
    return;
  walk first{0, members_};
  if (!inherited(first).empty())
    begin(std::move(first));
  else
    assignment_ = std::move(first);
}

std::optional<size_t>
gradient_runner::inherit(int64_t view, const std::vector<node_id>& live_nodes) {
  if (!environment_->shared)
    return std::nullopt;
  members_.assign(live_nodes.begin(), live_nodes.end());
  if (!sampler_)
    return std::nullopt;
  walk next{view, members_};
  auto samples = inherited(next);
  if (samples == inherited(next_assignment_.value_or(assignment_)))
    return std::nullopt;
  next_assignment_ = std::move(next);
  return samples.size();
}

std::vector<int64_t> gradient_runner::shard_weights() const {
  const auto& sizes = environment_->shard_sizes;
  return caps::shard_weights(
    *environment_,
    environment_->shared ? redistributed_sizes(sizes, members_) : sizes);
}

int64_t gradient_runner::steps_per_pass() const {
  auto per_step = environment_->accumulation_steps;
  return sampler_ ? (sampler_->steps_per_epoch() + per_step - 1) / per_step : 0;
}

std::vector<int64_t> gradient_runner::inherited(const walk& x) const {
  return reassigned_samples(environment_->shared->samples, x.live_nodes, id_);
}

void gradient_runner::begin(walk x) {
  auto samples = environment_->shared->samples[static_cast<size_t>(id_)];
  auto more = inherited(x);
  samples.insert(samples.end(), more.begin(), more.end());
  random_stream stream{environment_->seed, id_,
                       fmt::format("shuffle from view {}", x.view)};
  auto options = environment_->sampling;
  options.samples_per_node = 0; // already applied to the shared samples
  auto epoch = sampler_->epochs();
  sampler_.emplace(std::move(samples), options, stream,
                   own_batches(environment_->train, id_));
  if (sampler_->has_source())
    sampler_->start_epoch(epoch);
  lookahead_.reset();
  assignment_ = std::move(x);
}

std::shared_ptr<gradient_job> gradient_runner::take() {
  auto result = std::exchange(pending_, nullptr);
  environment_->compute->pool().wait(std::exchange(ticket_, nullptr));
  return result;
}

bool gradient_runner::succeeds() const {
  try {
    environment_->compute->pool().wait(ticket_);
    return true;
  } catch (const std::exception&) {
    return false; // `take` rethrows it
  }
}

std::shared_ptr<gradient_job> gradient_runner::acquire_job() {
  auto result = std::exchange(spare_, nullptr);
  // The compute thread may still hold a reference.
  if (!result || result.use_count() > 1) {
    result = std::make_shared<gradient_job>();
    result->environment = environment_;
  }
  result->origin = {.kind = event_kind::gradient_ready};
  result->abandoned = false;
  return result;
}

void gradient_runner::draw_batches(std::vector<mini_batch>& batches) {
  // A step does not span two passes over the shard.
  auto left = sampler_->steps_per_epoch() - sampler_->step_in_epoch();
  batches.resize(
    static_cast<size_t>(std::min(environment_->accumulation_steps, left)));
  for (auto& next : batches) {
    auto samples = sampler_->next();
    next.samples.assign(samples.begin(), samples.end());
    next.augmentation_seed = dropout_stream_.next();
    next.dropout_seed = dropout_stream_.next();
    next.node = id_;
    if (auto count = environment_->train->loading().lookahead; count > 0)
      next.upcoming = look_ahead(count);
  }
}

const std::vector<upcoming_batch>& gradient_runner::look_ahead(int64_t count) {
  if (lookahead_)
    lookahead_->drawn.erase(lookahead_->drawn.begin());
  else
    lookahead_ = {*sampler_, dropout_stream_};
  auto& [batches, seeds, drawn] = *lookahead_;
  while (std::ssize(drawn) < count) {
    auto samples = batches.next();
    seeds.next(); // the augmentation seed
    drawn.push_back({{samples.begin(), samples.end()}, seeds.next()});
  }
  return drawn;
}

void gradient_runner::skip_steps(int64_t steps) {
  if (begun_ > 0 || !sampler_ || !sampler_->has_source())
    return;
  for (; steps >= steps_per_pass();
       sampler_->start_epoch(sampler_->epochs() + 1))
    steps -= steps_per_pass();
  for (auto n = steps * environment_->accumulation_steps; n > 0; --n)
    sampler_->next();
}

gradient_job&
gradient_runner::start(caf::scheduled_actor* self, parameter_vector& parameters,
                       const compute_model& speed,
                       compute_model::duration backlog,
                       const std::optional<byzantine_attack>& attack,
                       custom_step_optimizer* custom_step) {
  CAF_ASSERT(!pending_);
  if (next_assignment_ && sampler_->at_epoch_start())
    begin(*std::exchange(next_assignment_, std::nullopt));
  // Draw all random values here, in the node's own order, so that the result
  // does not depend on when or where the job runs.
  pending_ = acquire_job();
  const auto& job = pending_;
  draw_batches(job->batches); // under DP-SGD, only their number matters
  if (privacy_ != nullptr)
    job->private_batch.emplace(*privacy_, sampler_->samples(), id_);
  // A target's step is not shortened by the end of a pass over the proxy's
  // data, unless the target is just the proxy.
  const auto& target = environment_->target;
  auto has_own_steps
    = target != nullptr
      && (target->tokens_per_step > 0
          || target->layout.numel() != parameters.layout().numel());
  job->batch_count = has_own_steps ? environment_->accumulation_steps
                                   : std::ssize(job->batches);
  job->attack = attack;
  if (custom_step != nullptr)
    job->optimizer = custom_step->lend();
  compute_service::cost step_cost;
  step_cost.step_time
    = backlog
      + speed.draw_step_time(time_stream_, begun_++,
                             static_cast<size_t>(job->batch_count));
  step_cost.delay = speed.draw_delay(time_stream_);
  step_cost.slowdown = speed.slowdown;
  job->modeled_time = step_cost.step_time - backlog + step_cost.delay;
  // A backward pass has twice the FLOPs of a forward pass, and only that of the
  // last mini-batch completes the gradient.
  job->backward = {step_cost.step_time + step_cost.delay,
                   (step_cost.step_time - backlog) / job->batch_count * 2 / 3};
  job->tensors.weights = parameters.weights().read();
  job->tensors.gradient = parameters.gradient().target();
  if (parameters.layout().buffer_numel() > 0) {
    // Copy the buffers: they may be read or averaged during the computation.
    auto& buffers = parameters.buffers();
    job->buffers_before = buffers.read();
    job->buffers_version = buffers.version();
    job->tensors.buffers = parameters.all_buffers().clone();
  }
  auto device = job->tensors.weights.device();
  auto work = compute_work::running(job);
  if (!device.is_cpu())
    work = on_thread_stream(device, std::move(work));
  ticket_ = environment_->compute->compute(self, std::move(work), step_cost);
  return *job;
}

gradient_job& gradient_runner::start(caf::scheduled_actor* self,
                                     const program_work& work) {
  CAF_ASSERT(!pending_);
  pending_ = acquire_job();
  pending_->modeled_time = work.time;
  ticket_ = environment_->compute->compute(self, work.job ? work.job : [] {},
                                           {.step_time = work.time});
  return *pending_;
}

void gradient_runner::visit_state(state_visitor& visitor,
                                  caf::actor_system& system,
                                  const parameter_vector& parameters) {
  lookahead_.reset();
  visit_value(visitor, "gradients", begun_);
  visit_random(visitor, "compute stream", time_stream_);
  visit_random(visitor, "dropout stream", dropout_stream_);
  if (sampler_ && environment_->train->is_private()
      && environment_->disclosures.allows(disclosure::data_digests))
    visit_data_digest(visitor, *environment_->train, id_);
  if (environment_->shared)
    visitor.integers("members", members_);
  if (sampler_ && environment_->shared)
    visit_assignment(visitor);
  if (sampler_)
    visit_nested(visitor, "sampler", *sampler_);
  visit_pending(visitor, system, parameters);
}

void gradient_runner::visit_assignment(state_visitor& visitor) {
  auto visit = [&visitor](const char* name, walk& x) {
    visitor.enter(name);
    visit_value(visitor, "view", x.view);
    visitor.integers("living", x.live_nodes);
    visitor.leave();
  };
  auto now = assignment_;
  visit("walk", now);
  // The constructor already built the sampler for the initial view.
  if (now.view != assignment_.view)
    begin(std::move(now));
  auto changes = next_assignment_.has_value();
  visit_value(visitor, "changes", changes);
  if (!changes) {
    next_assignment_.reset();
    return;
  }
  auto next = next_assignment_.value_or(walk{});
  visit("next walk", next);
  next_assignment_ = std::move(next);
}

void gradient_runner::visit_pending(state_visitor& visitor,
                                    caf::actor_system& system,
                                    const parameter_vector& parameters) {
  visitor.enter("pending");
  auto computing = pending_ != nullptr;
  visit_value(visitor, "computing", computing);
  if (computing) {
    if (!pending_)
      pending_ = acquire_job();
    pending_->visit_state(visitor, system);
    if (parameters.layout().buffer_numel() > 0) {
      visit_value(visitor, "buffers", pending_->tensors.buffers);
      visit_value(visitor, "buffers_before", pending_->buffers_before);
      auto now = parameters.buffers().version();
      auto are_same = pending_->buffers_version == now;
      visit_value(visitor, "buffers_are_same", are_same);
      pending_->buffers_version = are_same ? now : now - 1;
    }
  }
  visitor.leave();
}

} // namespace caps
