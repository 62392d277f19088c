#pragma once

#include "models/optim/optimizer.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace caps {

/// The optimizer of a node whose task has its own training step.
///
/// That step applies the task's optimizers within the gradient computation,
/// to which this class passes them. It returns the old minus the new parameters
/// as a pseudo-gradient, and `step` subtracts that. A protocol must therefore
/// pass it on unchanged.
class custom_step_optimizer final : public optimizer {
public:
  /// @param make creates the task's optimizer
  explicit custom_step_optimizer(
    std::function<std::unique_ptr<optimizer>()> make);

  /// The task's optimizer.
  optimizer& rule() noexcept { return *rule_; }

  /// Returns a copy of the task's optimizer at the current learning rate.
  /// The gradient computation steps that copy, so an abandoned computation
  /// leaves this optimizer unchanged.
  std::unique_ptr<optimizer> copy_rule();

  /// Adopts the result of `copy_rule` after it has produced `pseudo_gradient`.
  void commit_rule(std::unique_ptr<optimizer> advanced,
                   const at::Tensor& pseudo_gradient);

  /// @throws input_error unless `gradient` is the last pseudo-gradient
  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  /// Call when the node counts a step.
  /// @throws input_error if the last pseudo-gradient was not passed to `step`
  void require_applied() const;

  /// True, so that the node does not wrap this in a `per_tensor_optimizer`.
  bool skips_tensors() const noexcept override { return true; }

  void visit_state(state_visitor& visitor) override;

  std::set<std::string> state_names() override { return rule_->state_names(); }

  void read_state(const std::string& name, const at::Tensor& result) override {
    rule_->read_state(name, result);
  }

  void write_state(const std::string& name, const at::Tensor& value) override {
    rule_->write_state(name, value);
  }

  std::optional<double> applied_rate() const override {
    return rule_->applied_rate();
  }

private:
  std::function<std::unique_ptr<optimizer>()> make_;
  std::unique_ptr<optimizer> rule_;
  /// Identifies the pseudo-gradient that awaits `step`.
  std::optional<double> pending_norm_;
};

} // namespace caps
