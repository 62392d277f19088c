// Helpers with which nodes and protocols apply an optimizer. They step a
// copy-on-write weight vector and count the memory traffic, from which the
// simulator derives the step's duration. `step_direction` turns a step w -> w'
// into the gradient (w - w')/lr, for update rules that take their own steps.

#include "models/optim/update.hpp"

#include "models/kernels/linear_sum.hpp"

#include "models/tensor/memory_traffic.hpp"
#include <array>
#include <utility>

namespace caps {

void counted_step(optimizer& rule, const at::Tensor& weights,
                  const at::Tensor& gradient, const at::Tensor& next) {
  double bytes = 0;
  {
    memory_traffic_scope reported{&bytes};
    rule.step(weights, gradient, next);
  }
  if (bytes > 0)
    count_memory_traffic(bytes);
  else
    count_passes(3, gradient);
}

void update(optimizer& rule, flat_buffer& weights, const at::Tensor& gradient,
            double rate_factor) {
  auto rate = rule.learning_rate();
  rule.learning_rate(rate * rate_factor);
  if (rule.is_remote()) {
    // `step` would need a further copy to update the weights in place.
    auto step = rule.begin_step(weights.read(), gradient);
    step.fetch();
    weights.commit(std::move(step.weights));
  } else {
    weights.renew([&](const at::Tensor& next) {
      counted_step(rule, weights.read(), gradient, next);
    });
  }
  rule.learning_rate(rate);
}

void step_direction(optimizer& rule, const at::Tensor& weights,
                    const at::Tensor& gradient, const at::Tensor& direction) {
  // `direction` first receives w', which saves a temporary vector.
  counted_step(rule, weights, gradient, direction);
  auto scale = 1 / rule.learning_rate();
  std::array terms{linear_term{-scale, flat_view{direction}},
                   linear_term{scale, flat_view{weights}}};
  linear_sum(element_range{0, weights.numel()}, flat_view{direction}, terms);
}

} // namespace caps
