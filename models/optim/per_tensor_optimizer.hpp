#pragma once

#include "models/optim/optimizer.hpp"

#include <memory>
#include <vector>

namespace caps {

/// Updates each parameter tensor with an optimizer of its own. Changing the
/// learning rate scales all of theirs by the same factor.
class per_tensor_optimizer final : public optimizer {
public:
  /// @pre base_rate > 0
  explicit per_tensor_optimizer(double base_rate) : optimizer(base_rate) {}

  /// Call once for every parameter, before changing the learning rate.
  void add(const parameter_entry& parameter, std::unique_ptr<optimizer> rule);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  bool needs_whole_tensors() const noexcept override { return true; }

  void visit_state(state_visitor& visitor) override;

private:
  struct member {
    parameter_entry parameter;
    double rate_factor;
    std::unique_ptr<optimizer> rule;
  };

  std::vector<member> members_;
};

} // namespace caps
