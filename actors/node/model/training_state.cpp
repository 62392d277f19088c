// A node's parameters, optimizers and step counters. It applies the learning
// rate schedule, and saves and restores all of these for snapshots.
//
// While a Python executor takes local steps, the node's copy of the model is
// stale. `catch_up` then fetches it, so it precedes each access.
//
// A node that `idles_` is a federated client, which holds no model between its
// rounds. The local vector has the tensors that protocols never send: the
// buffers that are not averaged, and the personal parameters. A `missing` mask
// flags the parameter tensors that got no gradient.
//
// The schedule follows `step_`, except at a client, where it follows the round,
// and at workers that share one step budget, where it follows `global_step_`. A
// schedule by time follows `clock_` at every node.

#include "actors/node/model/training_state.hpp"

#include "actors/node/model/initial_weights.hpp"
#include "models/io/state_archive.hpp"
#include "models/kernels/norms.hpp"
#include "models/optim/update.hpp"
#include "models/tensor/range_copy.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros.h>
#include <ATen/ops/zeros_like.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

/// Returns the layout of the node's parameter range.
std::shared_ptr<const parameter_layout>
layout_of(const node_environment& environment, const element_range& part) {
  const auto& whole = environment.describe_model().layout;
  if (part.numel == whole->numel())
    return whole;
  return std::make_shared<parameter_layout>(
    part_of(*whole, part.offset, part.numel));
}

/// Returns the node's initial parameters; a server has a slice of the full
/// initialization.
parameter_vector initial_parameter_vector(const node_environment& environment,
                                          const node_config& config) {
  auto whole = environment.first->of(environment, config.id);
  auto layout = layout_of(environment, config.part);
  auto weights = std::move(whole.weights);
  if (layout->numel() != weights.numel())
    weights = weights.narrow(0, config.part.offset, config.part.numel).clone();
  auto buffers = layout->buffer_numel() > 0
                   ? std::move(whole.buffers)
                   : at::zeros({0}, environment.options);
  return {std::move(layout), weights.to(*config.device),
          buffers.to(*config.device)};
}

/// Returns the vectors of a federated client between its rounds: the initial
/// weights and a zero gradient, which all clients share to save memory.
parameter_vector placeholders(const node_environment& environment,
                              c10::Device device) {
  auto common = environment.first->of(environment, no_node);
  return {environment.describe_model().layout, common.weights.to(device),
          environment.first->zeros(environment).to(device),
          common.buffers.to(device)};
}

std::string saved_state_of(optimizer& rule) {
  state_writer writer;
  rule.visit_state(writer);
  return to_safetensors(writer.contents());
}

/// Saves or restores a client's vector. An unchanged placeholder is saved as an
/// undefined tensor, which keeps snapshots with many idle clients small.
void visit_unless_placeholder(state_visitor& visitor, std::string_view name,
                              flat_buffer& vector) {
  // A reader needs the tensor to check the saved one's shape.
  auto is_restoring = is_state_reader(visitor);
  auto value
    = is_restoring || vector.version() > 0 ? vector.read() : at::Tensor{};
  visitor.tensor(name, value);
  if (value.defined() && !value.is_same(vector.read()))
    vector.commit(std::move(value));
}

} // namespace

training_state::training_state(
  std::shared_ptr<const node_environment> environment,
  const node_config& config)
  : environment_(std::move(environment)), id_(config.id),
    idles_(config.duties.idles),
    keeps_buffers_(config.duties.has_personal_model),
    steps_per_epoch_(environment_->steps_per_epoch * config.updates_per_step),
    steps_per_unit_(environment_->steps_per_unit() * config.updates_per_step),
    budget_workers_(config.duties.budget_workers),
    steps_total_(environment_->steps_total() * config.updates_per_step
                 * budget_workers_),
    vectors_(idles_ ? placeholders(*environment_, *config.device)
                    : initial_parameter_vector(*environment_, config)),
    optimizer_(make_node_optimizer(*environment_, vectors_)),
    personal_optimizer_(
      !idles_
          && (config.duties.has_data
              || (environment_->protocol
                  && environment_->protocol->runs_functions()))
        ? make_personal_optimizer(*environment_, vectors_)
        : nullptr),
    base_rate_(optimizer_->learning_rate()),
    clock_(environment_->times.duration) {
  set_learning_rate();
}

void training_state::reinitialize(const node_config& config) {
  auto version = weights_version();
  auto handler = std::move(on_failed_fetch);
  *this = training_state{environment_, config};
  on_failed_fetch = std::move(handler);
  version_offset_ = version + 1;
}

step_rate training_state::rate_after(int64_t ahead,
                                     std::chrono::nanoseconds time) const {
  if (!environment_->rates)
    return rate();
  auto position = position_after(schedule_step(ahead), clock_.percent_at(time));
  return {environment_->rates->rate(base_rate_, position), position};
}

optimizer_copies training_state::copy_optimizers() {
  catch_up();
  return {*environment_, vectors_, *optimizer_, personal_optimizer_.get()};
}

void training_state::ensure_gradient() {
  if (!vectors_.gradient().handle().defined())
    vectors_.gradient().commit(at::zeros_like(vectors_.weights().handle()));
}

void training_state::note_remote_update(tensor_mask missing) {
  ++version_offset_;
  optimizer_->missing_gradients(std::move(missing));
}

void training_state::fetch(const at::Tensor& vector) const noexcept {
  try {
    if (vector.defined() && environment_->model != nullptr)
      environment_->model->fetch(vector);
  } catch (const std::exception& problem) {
    on_failed_fetch(problem);
  }
}

void training_state::commit_remote(flat_buffer& vector, at::Tensor value) {
  vector.commit_remote(std::move(value),
                       std::bind_front(&training_state::fetch, this));
}

void training_state::take_local(const at::Tensor& all_buffers) {
  if (auto first = vectors_.layout().averaged_numel();
      first < all_buffers.numel()
      && !has_tail(all_buffers, first, vectors_.local().read()))
    vectors_.local().commit(all_buffers.slice(0, first).clone());
}

void training_state::take_vectors(gradient_tensors trained, bool is_remote) {
  if (is_remote)
    commit_remote(vectors_.weights(), std::move(trained.weights));
  else
    vectors_.weights().commit(std::move(trained.weights));
  --version_offset_; // each update has been counted
  vectors_.gradient().commit(std::move(trained.gradient));
  if (auto averaged = vectors_.layout().averaged_numel(); averaged > 0)
    vectors_.buffers().commit(trained.buffers.slice(0, 0, averaged).clone());
  take_local(trained.buffers);
}

void training_state::take_optimizers(optimizer_copies& trained) {
  auto device = vectors_.weights().handle().device();
  auto rate = optimizer_->learning_rate();
  move_optimizer_state(trained.shared(), *optimizer_, device);
  optimizer_->learning_rate(rate);
  if (trained.personal() == nullptr || custom_step() != nullptr)
    return;
  personal_optimizer_ = make_personal_optimizer(*environment_, vectors_);
  move_optimizer_state(*trained.personal(), *personal_optimizer_, device);
}

void training_state::optimizer_step(at::Tensor direction) {
  auto& weights = vectors().weights();
  const auto& gradient = vectors_.gradient();
  if (!optimizer_->is_remote())
    return update(*optimizer_, weights,
                  direction.defined() ? direction : gradient.read());
  auto& pool = environment_->compute->pool();
  if (!direction.defined())
    direction = gradient.handle();
  else if (pool.threads() > 0 && !direction.is_same(gradient.handle()))
    direction = direction.clone(); // the caller may reuse it during the step
  auto step = optimizer_->begin_step(weights.handle(), direction);
  if (pool.threads() > 0)
    step_job_ = pool.submit(std::move(step.run));
  else
    step.run();
  commit_remote(weights, std::move(step.weights));
}

void training_state::step_personal(const at::Tensor& gradient,
                                   tensor_mask missing) {
  catch_up();
  // The personal parameters are the last elements of the local vector.
  auto weights = vectors_.local().writable().slice(0, -gradient.numel());
  if (custom_step() != nullptr) { // it has applied its own optimizers
    weights.sub_(gradient);
    return;
  }
  if (!personal_optimizer_) // a client that trains outside a round
    personal_optimizer_ = make_personal_optimizer(*environment_, vectors_);
  personal_optimizer_->schedule_position(optimizer_->schedule_position());
  personal_optimizer_->learning_rate(optimizer_->learning_rate());
  personal_optimizer_->missing_gradients(std::move(missing));
  counted_step(*personal_optimizer_, weights, gradient, weights);
}

bool training_state::are_finite() const {
  catch_up();
  const auto& weights = vectors_.weights().read();
  return std::isfinite(caps::norm(weights, {0, weights.numel()}));
}

bool training_state::is_evaluation_due(int64_t step) const noexcept {
  return std::ranges::any_of(
    environment_->evaluation_intervals,
    [&](int64_t units) { return ends_interval(step, units); });
}

void training_state::count_step(std::chrono::nanoseconds now) {
  // Skip this check while the Python executor holds the model, because
  // `custom_step` would interrupt its local steps.
  if (auto custom = update_ ? nullptr : custom_step())
    custom->require_applied();
  // A protocol may go back to an earlier step (`repeat_from`). The steps that
  // it repeats are not counted again.
  if (steps_to_repeat_ > 0)
    --steps_to_repeat_;
  else
    ++step_;
  ++global_step_;
  clock_.count_step(now);
  // After a restart or join, the model is partly untrained (reset) and is not
  // reported. The first update ends that.
  is_reset_ = false;
  set_learning_rate();
}

void training_state::follow_time(std::chrono::nanoseconds now) {
  move_clock([&] { clock_.follow(now); });
}

void training_state::follow_ring(const ring_percents& agreed) {
  move_clock([&] { clock_.follow(agreed); });
}

void training_state::begin_local_step(std::chrono::nanoseconds now) {
  move_clock([&] { clock_.begin_local_step(now); });
}

void training_state::begin_round(int64_t round) {
  catch_up();
  rounds_begun_ = round + 1;
  restart_optimizer();
  personal_optimizer_ = make_personal_optimizer(*environment_, vectors_);
}

void training_state::release_model() {
  catch_up();
  auto buffers = vectors_.buffers().read();
  auto local = vectors_.local();
  // Placeholders have version 0, but `weights_version` must not repeat.
  if (auto version = vectors_.weights().version(); version > 0)
    version_offset_ += version + 1;
  vectors_ = placeholders(*environment_, vectors_.weights().handle().device());
  vectors_.local() = std::move(local);
  if (keeps_buffers_)
    vectors_.buffers().adopt(std::move(buffers));
  restart_optimizer();
}

void training_state::restart_optimizer() {
  optimizer_ = make_node_optimizer(*environment_, vectors_);
  personal_optimizer_.reset();
  set_learning_rate();
}

void training_state::set_step(int64_t step) {
  step_ = step;
  set_learning_rate();
}

void training_state::repeat_from(int64_t step) {
  steps_to_repeat_ = step_ - step;
  set_learning_rate();
}

void training_state::resume_from(int64_t step, const at::Tensor& weights,
                                 const at::Tensor& buffers) {
  catch_up();
  step_ = step;
  steps_to_repeat_ = 0;
  vectors_.weights().writable().copy_(weights);
  if (vectors_.layout().averaged_numel() > 0)
    vectors_.buffers().writable().copy_(buffers);
  set_learning_rate();
}

void training_state::initialize_counters(const at::Tensor& values) {
  catch_up();
  if (values.numel() == 0)
    return;
  auto initial
    = environment_->first->of(*environment_, no_node)
        .buffers.narrow(0, vectors_.layout().averaged_numel(), values.numel());
  if (custom_step() != nullptr
      || vectors_.counters().cpu().equal(initial.cpu()))
    vectors_.set_counters(values);
}

void training_state::set_global_step(int64_t step) {
  global_step_ = step;
  set_learning_rate();
}

void training_state::set_learning_rate() {
  apply_schedule(*optimizer_);
}

void training_state::apply_schedule(caps::optimizer& rule) const {
  if (!environment_->rates)
    return;
  auto position = position_after(schedule_step(), clock_.percent());
  rule.schedule_position(position);
  rule.learning_rate(environment_->rates->rate(base_rate_, position));
}

int64_t training_state::position_after(int64_t step, int64_t percent) const {
  const auto& rates = *environment_->rates;
  if (rates.unit() == schedule_unit::percent)
    return percent;
  if (rates.unit() == schedule_unit::epoch)
    return step / steps_per_epoch_;
  // A server may make several updates per training step. Convert its count, so
  // that a schedule as long as `training.steps` still ends with the run.
  if (environment_->steps > 0 || environment_->times.has_duration())
    step /= steps_per_unit_ / environment_->steps_per_unit();
  if (rates.unit() == schedule_unit::round)
    step /= environment_->communication.schedule->round();
  return step;
}

scheduled_rate training_state::inner_rate() const {
  const auto& rates = environment_->rates;
  return {.current = optimizer_->learning_rate(),
          .first = rates ? rates->rate(base_rate_, /*position=*/0) : base_rate_,
          .may_amplify = rates && rates->may_amplify()};
}

double training_state::last_rate() const {
  catch_up();
  if (auto own = optimizer_->applied_rate())
    return *own;
  if (!environment_->rates)
    return optimizer_->learning_rate();
  // All steps of a client's round have the same `schedule_step`.
  auto step = std::max<int64_t>(0, schedule_step(/*ahead=*/-1));
  return environment_->rates->rate(base_rate_,
                                   position_after(step, clock_.last_percent()));
}

/// Applies optimizer settings that have changed during the run, as in a fork.
void training_state::change_optimizer() {
  catch_up();
  auto device = vectors_.weights().handle().device();
  if (auto old = std::move(personal_optimizer_)) {
    personal_optimizer_ = make_personal_optimizer(*environment_, vectors_);
    move_optimizer_state(*old, *personal_optimizer_, device);
  }
  // The moved state includes the old learning rate, so set the new one again.
  auto rule = make_node_optimizer(*environment_, vectors_);
  base_rate_ = rule->learning_rate();
  move_optimizer_state(*optimizer_, *rule, device);
  rule->learning_rate(base_rate_);
  rule->missing_gradients(optimizer_->missing_gradients());
  optimizer_ = std::move(rule);
  set_learning_rate();
}

void training_state::visit_local_state(state_visitor& visitor) {
  catch_up();
  if (vectors_.local().read().numel() > 0)
    visit_value(visitor, "local", vectors_.local());
  if (personal_optimizer_ && !idles_) // a client's ends with its round
    visit_nested(visitor, "personal_optimizer", *personal_optimizer_);
}

void training_state::visit_state(state_visitor& visitor) {
  catch_up();
  // Unlike `read`, this throws, so that no snapshot has lost values.
  if (vectors_.weights().is_remote())
    environment_->model->fetch(vectors_.weights().handle());
  visit_value(visitor, "step", step_);
  if (environment_->times.has_duration())
    clock_.visit_state(visitor);
  if (environment_->is_elastic) {
    visit_value(visitor, "is_reset", is_reset_);
    visit_value(visitor, "steps_to_repeat", steps_to_repeat_);
  }
  // Workers that share one step budget follow the run's step, not their own.
  if (budget_workers_ > 1)
    visit_value(visitor, "run step", global_step_);
  if (idles_)
    return visit_client_state(visitor);
  visit_value(visitor, "weights", vectors_.weights());
  visit_value(visitor, "gradient", vectors_.gradient());
  visit_value(visitor, "buffers", vectors_.buffers());
  visit_optimizer(visitor);
  visit_local_state(visitor);
}

void training_state::visit_client_state(state_visitor& visitor) {
  visit_value(visitor, "rounds_begun", rounds_begun_);
  visit_unless_placeholder(visitor, "weights", vectors_.weights());
  visit_unless_placeholder(visitor, "gradient", vectors_.gradient());
  visit_unless_placeholder(visitor, "buffers", vectors_.buffers());
  visit_unless_placeholder(visitor, "local", vectors_.local());
  // An idle client's optimizer is usually new, and then need not be saved.
  auto has_optimizer = vectors_.weights().version() > 0 || !is_optimizer_new();
  visit_value(visitor, "has_optimizer", has_optimizer);
  if (has_optimizer)
    visit_optimizer(visitor);
  else
    set_learning_rate();
  if (environment_->describe_model().personal == nullptr)
    return;
  auto has_personal_optimizer = personal_optimizer_ != nullptr;
  visit_value(visitor, "has_personal_optimizer", has_personal_optimizer);
  if (!has_personal_optimizer)
    return;
  if (!personal_optimizer_)
    personal_optimizer_ = make_personal_optimizer(*environment_, vectors_);
  visit_nested(visitor, "personal_optimizer", *personal_optimizer_);
}

bool training_state::is_optimizer_new() const {
  auto unused = make_node_optimizer(*environment_, vectors_);
  apply_schedule(*unused);
  return optimizer_->missing_gradients().empty()
         && saved_state_of(*optimizer_) == saved_state_of(*unused);
}

void training_state::visit_optimizer(state_visitor& visitor) {
  visit_nested(visitor, "optimizer", *optimizer_);
  if (environment_->rates)
    optimizer_->schedule_position(
      position_after(schedule_step(), clock_.percent()));
  if (environment_->describe_model().is_dynamic) {
    auto missing = optimizer_->missing_gradients();
    visit_value(visitor, "missing_gradients", missing);
    optimizer_->missing_gradients(std::move(missing));
  }
}

} // namespace caps
