// The optimizer of a node whose Python task has its own training step
// (`Task.step`). That step applies the task's optimizer, `rule_`, during the
// gradient computation, and returns the old minus the new parameters as a
// pseudo-gradient. This class only subtracts it, and refuses a protocol that
// has changed or dropped it.

#include "models/optim/custom_step.hpp"

#include "models/io/state_archive.hpp"
#include "models/kernels/norms.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/sub.h>

#include <cmath>
#include <utility>

namespace caps {

namespace {

[[noreturn]] void refuse_custom_step() {
  throw input_error(
    "Task.step applies its optimizers itself, but this protocol exchanges or "
    "modifies gradients; use one that exchanges weights, such as dsgd, "
    "local_sgd, diloco or fedavg");
}

} // namespace

custom_step_optimizer::custom_step_optimizer(
  std::function<std::unique_ptr<optimizer>()> make)
  : optimizer(0), make_(std::move(make)), rule_(make_()) {
  learning_rate(rule_->learning_rate());
}

std::unique_ptr<optimizer> custom_step_optimizer::copy_rule() {
  // Copy by saving and restoring, because optimizers have no clone function.
  state_writer writer;
  rule_->visit_state(writer);
  state_reader reader{writer.contents(), "the optimizer"};
  auto result = make_();
  result->visit_state(reader);
  result->learning_rate(learning_rate());
  result->schedule_position(schedule_position());
  return result;
}

void custom_step_optimizer::commit_rule(std::unique_ptr<optimizer> advanced,
                                        const at::Tensor& pseudo_gradient) {
  rule_ = std::move(advanced);
  pending_norm_ = caps::norm(pseudo_gradient, {0, pseudo_gradient.numel()});
}

void custom_step_optimizer::step(const at::Tensor& weights,
                                 const at::Tensor& gradient,
                                 const at::Tensor& next) {
  // Comparing norms detects a modified gradient without keeping a copy of it.
  auto expected = std::exchange(pending_norm_, std::nullopt);
  auto actual = caps::norm(gradient, {0, gradient.numel()});
  if (actual != expected && !std::isnan(actual)) // divergence has its own error
    refuse_custom_step();
  auto target = next;
  at::sub_out(target, weights, gradient);
}

void custom_step_optimizer::require_applied() const {
  if (pending_norm_)
    refuse_custom_step();
}

void custom_step_optimizer::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  visit_nested(visitor, "task", *rule_);
  visit_value(visitor, "pending_norm", pending_norm_);
}

} // namespace caps
