#pragma once

#include "models/optim/decay_ranges.hpp"
#include "models/optim/optimizer.hpp"

namespace caps {

/// Options of `sgd`.
struct sgd_options {
  double learning_rate = 0.01;
  /// Momentum factor.
  double momentum = 0;
  /// Dampening for momentum; not applied in the first step.
  double dampening = 0;
  /// L2 penalty: adds `weight_decay` times the weights to the gradient.
  double weight_decay = 0;
  /// Excludes biases and normalization layers from weight decay.
  bool decay_weights_only = false;
  /// Enables Nesterov momentum; requires momentum and zero dampening.
  bool nesterov = false;

  void describe(option_visitor& visitor);
};

/// Stochastic gradient descent as torch.optim.SGD defines it:
///
///     d = g + weight_decay w
///     v = d at the first step, else momentum v + (1 - dampening) d
///     w = w - learning_rate (nesterov ? d + momentum v : v)
///
/// and w = w - learning_rate d without momentum. One pass over memory.
class sgd : public optimizer {
public:
  /// Infers the vector length at the first step and applies weight decay to all
  /// elements.
  /// @throws input_error if options conflict
  explicit sgd(const sgd_options& options);

  /// Creates an optimizer for the parameters of `layout`.
  sgd(const sgd_options& options, const parameter_layout& layout);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  /// A protocol may bypass a plain optimizer, and compute w - lr g itself.
  bool is_plain() const noexcept override {
    return options_.momentum == 0 && options_.weight_decay == 0;
  }

  /// For the runtime's warnings of unstable settings.
  std::optional<sgd_dynamics> dynamics() const override {
    return sgd_dynamics{learning_rate(), options_.momentum};
  }

  bool needs_whole_tensors() const noexcept override { return false; }

  void visit_state(state_visitor& visitor) override;

private:
  std::map<std::string, at::Tensor*> state_vectors() override;

  /// Takes a step with momentum in `range`. In the equations above, `decayed(w,
  /// g)` computes d, and `direction(d, v)` is the vector that the step
  /// subtracts. `first` marks the step that initializes v.
  template <class Decayed, class Direction>
  void step_along(element_range range, const at::Tensor& weights,
                  const at::Tensor& gradient, const at::Tensor& next,
                  bool first, Decayed decayed, Direction direction);

  sgd_options options_;
  /// Empty before the first step if there is no layout.
  std::vector<decay_range> ranges_;
  /// Undefined before the first step with momentum.
  at::Tensor velocity_;
};

using sgd_factory = optimizer_factory_for<sgd, sgd_options>;

} // namespace caps
