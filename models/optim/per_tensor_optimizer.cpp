#include "models/optim/per_tensor_optimizer.hpp"

#include <utility>

namespace caps {

void per_tensor_optimizer::add(const parameter_entry& parameter,
                               std::unique_ptr<optimizer> rule) {
  auto rate_factor = rule->learning_rate() / learning_rate();
  members_.push_back({parameter, rate_factor, std::move(rule)});
}

void per_tensor_optimizer::step(const at::Tensor& weights,
                                const at::Tensor& gradient,
                                const at::Tensor& next) {
  for (auto& x : members_) {
    auto slice = [&](const at::Tensor& flat) {
      return flat.narrow(0, x.parameter.offset, x.parameter.numel);
    };
    x.rule->learning_rate(learning_rate() * x.rate_factor);
    x.rule->step(slice(weights), slice(gradient), slice(next));
  }
}

void per_tensor_optimizer::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  for (auto& x : members_)
    visit_nested(visitor, x.parameter.name, *x.rule);
}

} // namespace caps
