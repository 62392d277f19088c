#pragma once

#include "models/optim/optimizer.hpp"
#include "models/tensor/flat_buffer.hpp"

#include <memory>

namespace caps {

/// Applies an outer optimizer at the end of a round of local steps. Each peer
/// of DiLoCo or SlowMo has its own instance, and calls it after the average.
/// With theta the parameters at the start of the round:
///
///     delta = theta - mean of all w         the pseudo-gradient
///     theta = outer(theta, delta)           a step of any optimizer
///
/// See Reddi et al., "Adaptive federated optimization", ICLR 2021. Nesterov
/// momentum gives DiLoCo (Douillard et al. 2023). Heavy-ball momentum, with
/// delta divided by the inner learning rate, gives SlowMo (Wang et al., ICLR
/// 2020). SGD with learning rate 1 gives plain averaging.
class outer_step {
public:
  explicit outer_step(std::unique_ptr<optimizer> rule)
    : rule_(std::move(rule)) {}

  optimizer& rule() noexcept { return *rule_; }

  /// Theta, [P]; undefined before `begin`.
  const at::Tensor& anchor() const noexcept { return anchor_; }

  /// Initializes theta to `start`, unless state was already restored.
  void begin(const at::Tensor& start);

  /// Takes one outer step.
  /// @param weights the mean on input, the new theta on output
  /// @param delta receives the pseudo-gradient times `scale`
  void step(flat_buffer& weights, flat_buffer& delta, double scale = 1);

  void visit_state(state_visitor& visitor);

private:
  std::unique_ptr<optimizer> rule_;
  /// Theta; undefined before `begin`. Holding this reference keeps that version
  /// immutable.
  at::Tensor anchor_;
};

} // namespace caps
