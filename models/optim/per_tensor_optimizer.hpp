#pragma once

#include "models/optim/optimizer.hpp"

#include <functional>
#include <memory>
#include <vector>

namespace caps {

/// Updates each parameter tensor with a separate optimizer. Muon, parameter
/// groups and models with missing gradients need this. Changing the learning
/// rate scales the rates of all tensors by the same factor.
///
/// Tensors without a gradient (`skipped_tensors`) get no weight decay, and
/// their momentum and step count do not advance.
class per_tensor_optimizer final : public optimizer {
public:
  /// Creates the optimizer for one tensor, given a layout with only that
  /// tensor.
  using tensor_rule = std::function<std::unique_ptr<optimizer>(
    std::shared_ptr<const parameter_layout>)>;

  /// @param base_rate the initial `learning_rate()`. A tensor's rate is its
  ///   initial rate times `learning_rate() / base_rate`.
  /// @pre no tensor is empty; if `base_rate` is 0, so are all tensors' rates
  per_tensor_optimizer(std::shared_ptr<const parameter_layout> layout,
                       double base_rate, const tensor_rule& make);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  bool is_plain() const noexcept override;

  /// Returns the dynamics of the optimizer with the highest momentum.
  std::optional<sgd_dynamics> dynamics() const override;

  bool needs_whole_tensors() const noexcept override;

  bool skips_tensors() const noexcept override { return true; }

  void visit_state(state_visitor& visitor) override;

  std::set<std::string> state_names() override;
  void read_state(const std::string& name, const at::Tensor& result) override;
  void write_state(const std::string& name, const at::Tensor& value) override;

private:
  struct member {
    double rate_factor;
    std::unique_ptr<optimizer> rule;
  };

  std::shared_ptr<const parameter_layout> layout_;
  /// One for each entry of the layout.
  std::vector<member> members_;
};

} // namespace caps
