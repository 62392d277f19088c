// Delayed Nesterov momentum for stale gradients from N asynchronous workers
// (Liu et al., "Asynchronous local-SGD training for language modeling", 2024).

#include "models/optim/delayed_nesterov.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/fused_pass.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include "models/tensor/memory_traffic.hpp"
#include <tuple>

namespace caps {

delayed_nesterov::delayed_nesterov(const delayed_nesterov_options& options,
                                   const parameter_layout& layout)
  : optimizer(options.learning_rate), options_(options),
    numel_(layout.numel()) {
  if (options.activation * static_cast<double>(options.delay) > 1)
    throw input_error(fmt::format("delayed_nesterov: activation is {}, but "
                                  "with delay {} it must be at most 1/{}",
                                  options.activation, options.delay,
                                  options.delay));
}

void delayed_nesterov::step(const at::Tensor& weights,
                            const at::Tensor& gradient,
                            const at::Tensor& next) {
  // Charge simulated time by the rule for all optimizers (cost_rules.md): 3
  // passes over memory, plus 2 each for the momentum and the sum. The rule does
  // not consider that a step writes only one of these two.
  count_passes(7, weights);
  element_range all{0, numel_};
  if (!momentum_.defined()) {
    momentum_ = at::zeros_like(weights);
    sum_ = at::zeros_like(weights);
  }
  auto count = static_cast<double>(options_.delay);
  coefficient rate = learning_rate();
  coefficient share = 1 / count;
  coefficient beta = options_.momentum;
  // The sum restarts through a factor of 0, which saves a pass to clear it.
  coefficient kept = summed_ == 0 ? 0 : 1;
  auto activation = options_.activation;
  // An intermediate step collects the gradient and leaves the momentum alone.
  if (++summed_ < options_.delay) {
    fused_pass(
      all, into(next, sum_), from(weights, gradient, sum_, momentum_),
      [=, momentum_scale = coefficient{activation * options_.momentum}](
        auto w, auto g, auto s, auto m) {
        return std::make_tuple(w - rate * (momentum_scale * m + share * g),
                               kept * s + g);
      });
    return;
  }
  // Every N-th step adds the mean gradient to the momentum, and applies the
  // part of the momentum that the intermediate steps leave over.
  summed_ = 0;
  fused_pass(
    all, into(next, momentum_), from(weights, gradient, sum_, momentum_),
    [=, momentum_scale
        = coefficient{(1 - activation * (count - 1)) * options_.momentum}](
      auto w, auto g, auto s, auto m) {
      auto next_m = beta * m + share * (kept * s + g);
      return std::make_tuple(w - rate * (momentum_scale * next_m + share * g),
                             next_m);
    });
}

void delayed_nesterov::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  visitor.tensor("momentum", momentum_);
  visitor.tensor("sum", sum_);
  visit_value(visitor, "summed", summed_);
}

void delayed_nesterov_options::describe(option_visitor& visitor) {
  visitor.real("lr", learning_rate, non_negative(), "learning rate");
  visitor.real("momentum", momentum, between_open(0, 1),
               "momentum factor beta");
  visitor.integer(
    "delay", delay, {.min = 1, .max = 1'000'000},
    "gradients N per momentum update; usually the number of workers");
  visitor.real("activation", activation, between(0, 1),
               "fraction c of the momentum applied by each intermediate step, "
               "at most 1/N; 0: apply it only every N-th step");
}

} // namespace caps
