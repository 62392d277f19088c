// Lets an optimizer that a Python task defines follow its own learning rate
// schedule. An outer optimizer (as in DiLoCo, or at a federated server) needs
// this, because the node schedules only its inner one. `position` returns the
// completed units of the schedule.

#include "models/optim/task_optimizer.hpp"

#include <utility>

namespace caps {

namespace {

/// Sets the wrapped optimizer's learning rate from a schedule before each step.
class self_scheduling_optimizer final : public optimizer {
public:
  self_scheduling_optimizer(std::unique_ptr<optimizer> rule, schedule rates,
                            std::function<int64_t()> position)
    : optimizer(rule->learning_rate()), rule_(std::move(rule)),
      rates_(std::move(rates)), position_(std::move(position)) {}

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override {
    auto position = position_();
    rule_->schedule_position(position);
    rule_->learning_rate(rates_.rate(learning_rate(), position));
    rule_->missing_gradients(missing_gradients());
    rule_->step(weights, gradient, next);
  }

  void visit_state(state_visitor& visitor) override {
    optimizer::visit_state(visitor);
    visit_nested(visitor, "scheduled", *rule_);
  }

private:
  std::unique_ptr<optimizer> rule_;
  schedule rates_;
  std::function<int64_t()> position_;
};

} // namespace

std::unique_ptr<optimizer> scheduled_optimizer::make_self_scheduling(
  std::shared_ptr<const parameter_layout> layout,
  at::TensorOptions tensor_options, std::function<int64_t()> position) const {
  auto result = rule->make(std::move(layout), tensor_options);
  if (!rates)
    return result;
  return std::make_unique<self_scheduling_optimizer>(std::move(result), *rates,
                                                     std::move(position));
}

} // namespace caps
