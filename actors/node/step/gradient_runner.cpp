// Prepares a node's gradient computations and submits them to the compute
// threads, one at a time, on behalf of `node_computation`. It draws each job's
// mini-batches, seeds and simulated time.
//
// `environment_->shared` is set if the samples of absent nodes are
// redistributed. The node then inherits some of them with each membership view
// (the list of live nodes), starting with its next pass over its data.

#include "actors/node/step/gradient_runner.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "models/data/resharding.hpp"
#include "models/io/state_archive.hpp"
#include "models/kernels/device/thread_stream.hpp"
#include "models/tensor/random_state.hpp"
#include "models/tensor/state_values.hpp"
#include "models/tensor/target_model.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace caps {

namespace {

/// Detects that data which exists only on the node's own host has changed since
/// a snapshot. The head cannot read that data, so the digest is part of the
/// node's own state.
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

/// Draws the seed with which a Python task reads the batch that `batches` has
/// just formed. Aligned nodes share it, so that their random transforms agree.
uint64_t next_reading_seed(const node_environment& environment,
                           const sampler& batches, random_stream& own) {
  if (!environment.train->loading().is_aligned)
    return own.next();
  return derive_seed(environment.seed, no_node,
                     fmt::format("aligned batch {} {}", batches.epochs(),
                                 batches.step_in_epoch()));
}

} // namespace

gradient_runner::gradient_runner(
  std::shared_ptr<const node_environment> environment, node_id id,
  std::vector<int64_t> shard, privacy_budget* privacy)
  : environment_(std::move(environment)), id_(id),
    privacy_(privacy != nullptr
                 && privacy->config().mode == privacy_mode::gradients
               ? privacy
               : nullptr),
    time_stream_(environment_->seed, id, "compute time"),
    dropout_stream_(environment_->seed, id, "dropout") {
  if (const auto& shared = environment_->shared)
    members_.assign(shared->live_nodes.begin(), shared->live_nodes.end());
  if (shard.empty() || environment_->train == nullptr)
    return;
  // Aligned shards are equally long, so one permutation gives the same rows.
  auto is_aligned = environment_->train->loading().is_aligned;
  sampler_.emplace(std::move(shard), environment_->sampling,
                   shuffle_stream(environment_->seed, is_aligned ? 0 : id),
                   own_batches(environment_->train, id));
  if (!environment_->shared)
    return;
  // Nodes that join late are absent from the start, so the first pass may
  // already include some of their samples.
  sample_assignment first{0, members_};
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
  sample_assignment next{view, members_};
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

void gradient_runner::require_samples() const {
  if (!sampler_)
    throw input_error(fmt::format("node {} has no data, so it cannot draw a "
                                  "batch; use compute with batches=0",
                                  id_));
}

int64_t gradient_runner::steps_per_pass() const {
  require_samples();
  auto per_step = environment_->accumulation_steps;
  return (sampler_->steps_per_epoch() + per_step - 1) / per_step;
}

std::vector<int64_t>
gradient_runner::inherited(const sample_assignment& assignment) const {
  return reassigned_samples(environment_->shared->samples,
                            assignment.live_nodes, id_);
}

void gradient_runner::begin(sample_assignment assignment) {
  auto samples = environment_->shared->samples[static_cast<size_t>(id_)];
  auto more = inherited(assignment);
  samples.insert(samples.end(), more.begin(), more.end());
  random_stream stream{environment_->seed, id_,
                       fmt::format("shuffle from view {}", assignment.view)};
  auto options = environment_->sampling;
  options.samples_per_node = 0; // already applied to the shared samples
  auto epoch = sampler_->epochs();
  sampler_.emplace(std::move(samples), options, stream,
                   own_batches(environment_->train, id_));
  if (sampler_->has_source())
    sampler_->start_epoch(epoch);
  lookahead_.reset();
  assignment_ = std::move(assignment);
}

std::shared_ptr<gradient_job> gradient_runner::take() {
  auto result = std::exchange(pending_, nullptr);
  environment_->compute->pool().wait(std::exchange(ticket_, nullptr));
  if (result->function)
    if (auto pass = find_value(result->function->result.values, pass_field);
        pass.defined()) {
      random_pass_ = std::move(pass);
      ++unrepeated_passes_;
    }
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
  result->function.reset();
  return result;
}

int64_t gradient_runner::batches_per_step() const {
  // A step does not span two passes over the shard.
  auto left = sampler_->steps_per_epoch() - sampler_->step_in_epoch();
  return std::min(environment_->accumulation_steps, left);
}

void gradient_runner::draw_batches(std::vector<mini_batch>& batches,
                                   int64_t count) {
  batches.resize(static_cast<size_t>(count));
  for (auto& next : batches) {
    auto samples = sampler_->next();
    next.samples.assign(samples.begin(), samples.end());
    next.augmentation_seed = dropout_stream_.next();
    next.dropout_seed
      = next_reading_seed(*environment_, *sampler_, dropout_stream_);
    next.node = id_;
    if (auto ahead = environment_->train->loading().lookahead; ahead > 0)
      next.upcoming = look_ahead(ahead);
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
    drawn.push_back({{samples.begin(), samples.end()},
                     next_reading_seed(*environment_, batches, seeds)});
  }
  return drawn;
}

void gradient_runner::skip_steps(int64_t steps) {
  if (steps <= 0 || begun_ > 0 || !sampler_ || !sampler_->has_source())
    return;
  // Skip whole passes without drawing them, and then single batches.
  for (; steps >= steps_per_pass();
       sampler_->start_epoch(sampler_->epochs() + 1))
    steps -= steps_per_pass();
  for (auto n = steps * environment_->accumulation_steps; n > 0; --n)
    sampler_->next();
}

std::vector<std::vector<mini_batch>> gradient_runner::peek(int64_t steps) {
  // Draw as usual, and roll the sampler and the random stream back afterward.
  std::tuple saved{sampler_, dropout_stream_, lookahead_};
  std::vector<std::vector<mini_batch>> result;
  try {
    while (std::ssize(result) < steps
           && !(next_assignment_ && sampler_->at_epoch_start())) {
      std::vector<mini_batch> batches;
      draw_batches(batches, batches_per_step());
      result.push_back(std::move(batches));
    }
  } catch (const input_error&) {
    // The error occurs again, and is reported, at the step that needs them.
  }
  std::tie(sampler_, dropout_stream_, lookahead_) = std::move(saved);
  return result;
}

gradient_job& gradient_runner::draw(const model_work& work,
                                    training_state& training,
                                    const compute_model& speed,
                                    compute_model::duration backlog) {
  CAF_ASSERT(!pending_);
  auto function = work.function;
  auto needs_batches = !function || work.batches > 0;
  if (function && work.same_batch && random_pass_.defined())
    repeat_random_pass(*function);
  if (needs_batches && !(function && work.same_batch))
    require_samples();
  // Draw all random values here, in the node's own order, so that the result
  // does not depend on when or where the job runs.
  pending_ = acquire_job();
  auto& job = *pending_;
  job.only_evaluates = work.only_evaluates;
  if (!needs_batches) {
    job.batches.clear();
  } else if (work.same_batch && (function || !last_batches_.empty())) {
    job.batches = last_batches_;
  } else {
    if (next_assignment_ && sampler_->at_epoch_start())
      begin(*std::exchange(next_assignment_, std::nullopt));
    // Under DP-SGD, only their number matters.
    draw_batches(job.batches,
                 work.function ? work.batches : batches_per_step());
    last_batches_ = job.batches;
    random_pass_.reset();
    unrepeated_passes_ = 0;
  }
  if (privacy_ != nullptr)
    job.private_batch.emplace(*privacy_, sampler_->samples(), id_);
  if (function)
    job.function = std::make_unique<function_job>(function_job{
      training.copy_optimizers(), *std::move(function), training.rate(), id_,
      derive_seed(environment_->seed, id_,
                  fmt::format("function {}", begun_))});
  draw_cost(work, speed, backlog);
  return job;
}

void gradient_runner::repeat_random_pass(model_function& function) {
  if (!last_batches_.empty() || std::exchange(unrepeated_passes_, 0) > 1)
    throw input_error(fmt::format(
      "same_batch is ambiguous, because several passes of node {} have drawn "
      "batches or random numbers; return local.pass_id from the one to repeat, "
      "and call compute with repeat= in place of same_batch",
      id_));
  function.arguments.push_back({pass_field, random_pass_});
}

void gradient_runner::charge_returned_cost() {
  if (!succeeds())
    return;
  auto& job = *pending_;
  auto factor = find_value(job.function->result.values, cost_field);
  auto time = job.modeled_time - job.cost.delay;
  auto added = bounded_duration(time * factor.item<double>()) - time;
  job.cost.step_time += added;
  job.modeled_time += added;
}

void gradient_runner::draw_cost(const model_work& work,
                                const compute_model& speed,
                                compute_model::duration backlog) {
  auto& job = *pending_;
  // The last step of a pass may have fewer mini-batches. That is a property of
  // the small model that is trained, so the large model that [target] simulates
  // in its place is always charged for a full step.
  const auto& target = environment_->target;
  auto has_own_steps
    = target != nullptr && !work.function
      && (target->tokens_per_step > 0
          || target->layout.numel() != environment_->layout().numel());
  job.batch_count = has_own_steps ? environment_->accumulation_steps
                                  : std::ssize(job.batches);
  auto batches = work.function ? 1 : job.batch_count;
  auto time = speed.draw_step_time(time_stream_, begun_++,
                                   static_cast<size_t>(batches));
  if (work.function)
    time = bounded_duration(time * work.cost);
  job.cost = {backlog + time, speed.draw_delay(time_stream_), speed.slowdown};
  job.modeled_time = time + job.cost.delay;
  // A backward pass has twice the FLOPs of a forward pass, and only that of the
  // last mini-batch completes the gradient.
  job.backward = {backlog + job.modeled_time, time / batches * 2 / 3};
}

void gradient_runner::submit(compute_service::completion done) {
  auto device = pending_->tensors.weights.device();
  auto run = [job = pending_] { job->run(); };
  // On the CPU, avoid the allocation of a `std::function`. A Python task has
  // its own streams.
  auto work = device.is_cpu() || environment_->describe_model().has_executors
                ? compute_work{std::move(run)}
                : compute_work{on_thread_stream(device, run)};
  auto& service = *environment_->compute;
  ticket_ = pending_->due
              ? service.pool().submit_lazily(std::move(work), *pending_->due)
              : service.submit(std::move(work), std::move(done),
                               std::move(pending_->optimizer_step));
}

void gradient_runner::start(caf::scheduled_actor* self,
                            const program_work& work) {
  CAF_ASSERT(!pending_);
  pending_ = acquire_job();
  pending_->modeled_time = work.time;
  auto& service = *environment_->compute;
  ticket_ = service.submit(work.job ? work.job : [] {},
                           service.begin(self, {.step_time = work.time}), {});
}

void gradient_runner::visit_state(state_visitor& visitor,
                                  caf::actor_system& system,
                                  training_state& training) {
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
  if (sampler_ && begun_ > 0)
    visit_last_batches(visitor);
  if (random_pass_.defined() || is_state_reader(visitor))
    visit_added(visitor, "random_pass", [&] {
      visit_value(visitor, "id", random_pass_);
      visit_value(visitor, "unrepeated", unrepeated_passes_);
    });
  visit_pending(visitor, system, training);
}

void gradient_runner::visit_last_batches(state_visitor& visitor) {
  const auto& data = *environment_->train;
  auto is_known = [&](int64_t sample) {
    // The Python executor checks its own indices, which may be positions in a
    // stream.
    return environment_->describe_model().has_executors
           || environment_->is_timing_only
           || (sample >= 0 && sample < data.size());
  };
  visit_list(
    visitor, "last_batches", last_batches_, {{}, 0, 0, id_},
    [&](const std::string& index, mini_batch& batch) {
      visitor.integers(index + ".samples", batch.samples);
      visit_value(visitor, index + ".augmentation", batch.augmentation_seed);
      visit_value(visitor, index + ".dropout", batch.dropout_seed);
      if (batch.samples.empty()
          || !std::ranges::all_of(batch.samples, is_known))
        throw input_error("invalid snapshot: a batch has unknown samples");
    });
}

void gradient_runner::visit_assignment(state_visitor& visitor) {
  auto visit = [&visitor](const char* name, sample_assignment& assignment) {
    visitor.enter(name);
    visit_value(visitor, "view", assignment.view);
    visitor.integers("living", assignment.live_nodes);
    visitor.leave();
  };
  auto current = assignment_;
  visit("walk", current);
  // The constructor already built the sampler for the initial view.
  if (current.view != assignment_.view)
    begin(std::move(current));
  auto changes = next_assignment_.has_value();
  visit_value(visitor, "changes", changes);
  if (!changes) {
    next_assignment_.reset();
    return;
  }
  auto next = next_assignment_.value_or(sample_assignment{});
  visit("next walk", next);
  next_assignment_ = std::move(next);
}

void gradient_runner::visit_pending(state_visitor& visitor,
                                    caf::actor_system& system,
                                    training_state& training) {
  visitor.enter("pending");
  auto computing = pending_ != nullptr;
  visit_value(visitor, "computing", computing);
  if (computing) {
    if (!pending_)
      pending_ = acquire_job();
    pending_->visit_state(visitor, system, training);
    const auto& parameters = training.vectors();
    if (parameters.layout().buffer_numel() > 0) {
      visit_value(visitor, "buffers", pending_->tensors.buffers);
      visit_value(visitor, "buffers_before", pending_->buffers_before);
      // Version numbers do not survive a restore. Save only whether the buffers
      // have changed since the job began, which is all that `commit` asks.
      auto current_version = parameters.buffers().version();
      auto are_same = pending_->buffers_version == current_version;
      visit_value(visitor, "buffers_are_same", are_same);
      pending_->buffers_version
        = are_same ? current_version : current_version - 1;
    }
  }
  visitor.leave();
}

} // namespace caps
