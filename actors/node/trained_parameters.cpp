#include "actors/node/trained_parameters.hpp"

#include "actors/node/first_values.hpp"
#include "models/checkpoint/state_archive.hpp"
#include "models/norms.hpp"
#include "models/state_values.hpp"

#include <ATen/ops/zeros.h>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

namespace caps {

namespace {

/// The layout of what the node keeps.
std::shared_ptr<const parameter_layout>
layout_of(const node_environment& environment, const element_range& part) {
  const auto& whole = environment.model->layout_ptr();
  if (part.numel == whole->numel())
    return whole;
  return std::make_shared<parameter_layout>(
    part_of(*whole, part.offset, part.numel));
}

/// The node's first parameters: a part starts as that part of the whole.
parameter_vector first_of(const node_environment& environment,
                          const node_config& own) {
  auto whole = environment.first->of(environment, own.id);
  auto layout = layout_of(environment, own.part);
  auto weights = std::move(whole.weights);
  if (layout->numel() != weights.numel())
    weights = weights.narrow(0, own.part.offset, own.part.numel).clone();
  auto buffers = layout->buffer_numel() > 0
                   ? std::move(whole.buffers)
                   : at::zeros({0}, environment.options);
  return {std::move(layout), weights.to(*own.device), buffers.to(*own.device)};
}

/// Workers among whom the updates of a node are shared.
int64_t sharing(const node_environment& environment, node_role role) {
  if (role != node_role::worker
      || !environment.protocol->servers().shared_steps)
    return 1;
  return environment.nodes - std::ssize(environment.servers);
}

} // namespace

trained_parameters::trained_parameters(
  std::shared_ptr<const node_environment> environment, const node_config& own)
  : environment_(std::move(environment)),
    steps_per_epoch_(own.updates_per_epoch),
    sharing_(sharing(*environment_, own.role)),
    steps_total_(environment_->epochs * steps_per_epoch_ * sharing_),
    vectors_(first_of(*environment_, own)),
    optimizer_(environment_->optimizer->make(
      vectors_.layout_ptr(), vectors_.weights().read().options())),
    base_rate_(optimizer_->learning_rate()) {
  set_learning_rate();
}

bool trained_parameters::are_finite() const {
  const auto& weights = vectors_.weights().read();
  return std::isfinite(caps::norm(weights, {0, weights.numel()}));
}

void trained_parameters::count_step() {
  ++step_;
  ++run_step_;
  set_learning_rate();
}

void trained_parameters::count_from(int64_t step) {
  step_ = step;
  set_learning_rate();
}

void trained_parameters::go_on_from(int64_t step, const at::Tensor& weights,
                                    const at::Tensor& buffers) {
  step_ = step;
  vectors_.weights().writable().copy_(weights);
  if (vectors_.layout().buffer_numel() > 0)
    vectors_.buffers().writable().copy_(buffers);
  set_learning_rate();
}

void trained_parameters::run_is_at(int64_t step) {
  run_step_ = step;
  set_learning_rate();
}

void trained_parameters::set_learning_rate() {
  if (environment_->rates)
    optimizer_->learning_rate(rate_after(rated_step()));
}

double trained_parameters::rate_after(int64_t step) const {
  const auto& rates = *environment_->rates;
  auto position = step;
  if (rates.unit() == schedule_unit::epoch)
    position /= steps_per_epoch_;
  else if (rates.unit() == schedule_unit::round)
    position /= environment_->swaps.schedule->round();
  return rates.rate(base_rate_, position);
}

double trained_parameters::last_rate() const {
  return environment_->rates
           ? rate_after(std::max<int64_t>(0, rated_step() - 1))
           : optimizer_->learning_rate();
}

void trained_parameters::change_optimizer() {
  state_writer memory;
  optimizer_->visit_state(memory);
  auto options = vectors_.weights().read().options();
  auto rule = environment_->optimizer->make(vectors_.layout_ptr(), options);
  base_rate_ = rule->learning_rate();
  state_reader reader{memory.contents(), "the optimizer", options.device()};
  rule->visit_state(reader);
  rule->learning_rate(base_rate_);
  optimizer_ = std::move(rule);
  set_learning_rate();
}

void trained_parameters::visit_state(state_visitor& visitor) {
  visit_value(visitor, "step", step_);
  if (sharing_ > 1)
    visit_value(visitor, "run step", run_step_);
  visit_value(visitor, "weights", vectors_.weights());
  visit_value(visitor, "gradient", vectors_.gradient());
  visit_value(visitor, "buffers", vectors_.buffers());
  visit_nested(visitor, "optimizer", *optimizer_);
}

} // namespace caps
