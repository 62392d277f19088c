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

  /// Applies `rule` to each parameter, but skips those without a gradient, as
  /// torch.optim does if `grad` is None: they get no weight decay, and their
  /// momentum and step count do not advance.
  ///
  /// A missing gradient is -0.0 in all its elements. That is the identity of
  /// floating-point addition, so a sum over batches is missing exactly if all
  /// its terms are, and other code can treat it as zero.
  /// @pre `layout` has at least one parameter, and none is empty
  per_tensor_optimizer(const optimizer_factory& rule,
                       const parameter_layout& layout,
                       at::TensorOptions tensor_options);

  /// Call once for every parameter, before changing the learning rate.
  void add(const parameter_entry& parameter, std::unique_ptr<optimizer> rule);

  void step(const at::Tensor& weights, const at::Tensor& gradient,
            const at::Tensor& next) override;

  bool is_plain() const noexcept override;

  void visit_state(state_visitor& visitor) override;

private:
  struct member {
    parameter_entry parameter;
    double rate_factor;
    std::unique_ptr<optimizer> rule;
  };

  std::vector<member> members_;
  /// Each parameter's offset; undefined if no gradient can be missing.
  at::Tensor offsets_;
};

} // namespace caps
