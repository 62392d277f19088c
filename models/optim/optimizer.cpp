// The base class of optimizers, which work on flat parameter vectors. It gives
// access to their state vectors by name, such as "exp_avg", and finds the
// tensors that a step must skip.

#include "models/optim/optimizer.hpp"

#include <ranges>

namespace caps {

void optimizer::visit_state(state_visitor& visitor) {
  visitor.real("learning_rate", learning_rate_);
}

std::set<std::string> optimizer::state_names() {
  return std::ranges::to<std::set>(std::views::keys(state_vectors()));
}

void optimizer::read_state(const std::string& name, const at::Tensor& result) {
  if (auto* vector = state_vectors()[name]; vector && vector->defined())
    result.copy_(*vector);
}

void optimizer::write_state(const std::string& name, const at::Tensor& value) {
  if (auto* vector = state_vectors()[name])
    *vector = value.clone(at::MemoryFormat::Contiguous);
}

tensor_mask optimizer::skipped_tensors(const parameter_layout& layout,
                                       const at::Tensor& gradient) const {
  return zeros_among(missing_, layout, gradient);
}

} // namespace caps
