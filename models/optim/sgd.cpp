// Stochastic gradient descent, as torch.optim.SGD defines it. The header gives
// the equations.

#include "models/optim/sgd.hpp"

#include "models/tensor/memory_traffic.hpp"
#include <ATen/ops/empty_like.h>

namespace caps {

sgd::sgd(const sgd_options& options)
  : optimizer(options.learning_rate), options_(options) {
  if (options.nesterov && options.momentum <= 0)
    throw input_error("sgd: nesterov needs a momentum above 0");
  if (options.nesterov && options.dampening != 0)
    throw input_error("sgd: nesterov requires zero dampening, but dampening is "
                      + to_text(options.dampening));
}

sgd::sgd(const sgd_options& options, const parameter_layout& layout)
  : sgd(options) {
  ranges_ = decay_ranges(layout, options.decay_weights_only);
}

void sgd::step(const at::Tensor& weights, const at::Tensor& gradient,
               const at::Tensor& next) {
  // Charge simulated time for 3 passes over memory (weights, gradient, result),
  // plus a read and a write of the momentum.
  count_passes(options_.momentum != 0 ? 5 : 3, weights);
  if (ranges_.empty())
    ranges_.push_back({{0, weights.numel()}, true});
  // The first step overwrites the velocity, so it need not be zeroed.
  auto first = !velocity_.defined();
  if (first && options_.momentum != 0)
    velocity_ = at::empty_like(weights);
  coefficient rate = learning_rate();
  coefficient momentum = options_.momentum;
  for (const auto& [range, decays] : ranges_) {
    coefficient decay = decays ? options_.weight_decay : 0;
    auto decayed = [=](auto w, auto g) { return g + decay * w; };
    // Choose the variant outside the loop over the elements, which has no
    // branches.
    if (options_.momentum == 0)
      fused_pass(range, into(next), from(weights, gradient),
                 [=](auto w, auto g) { return w - rate * decayed(w, g); });
    else if (options_.nesterov)
      step_along(range, weights, gradient, next, first, decayed,
                 [=](auto d, auto v) { return d + momentum * v; });
    else
      step_along(range, weights, gradient, next, first, decayed,
                 [](auto, auto v) { return v; });
  }
}

template <class Decayed, class Direction>
void sgd::step_along(element_range range, const at::Tensor& weights,
                     const at::Tensor& gradient, const at::Tensor& next,
                     bool first, Decayed decayed, Direction direction) {
  coefficient rate = learning_rate();
  coefficient momentum = options_.momentum;
  coefficient fresh = 1 - options_.dampening;
  if (first)
    fused_pass(range, into(next, velocity_), from(weights, gradient),
               [=](auto w, auto g) {
                 auto d = decayed(w, g);
                 return std::make_tuple(w - rate * direction(d, d), d);
               });
  else
    fused_pass(range, into(next, velocity_), from(weights, gradient, velocity_),
               [=](auto w, auto g, auto v) {
                 auto d = decayed(w, g);
                 auto u = momentum * v + fresh * d;
                 return std::make_tuple(w - rate * direction(d, u), u);
               });
}

std::map<std::string, at::Tensor*> sgd::state_vectors() {
  if (options_.momentum == 0)
    return {};
  return {{"momentum_buffer", &velocity_}};
}

void sgd::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  visitor.tensor("velocity", velocity_);
}

void sgd_options::describe(option_visitor& visitor) {
  visitor.real("lr", learning_rate, non_negative(), "learning rate");
  visitor.real("momentum", momentum, between_open(0, 1),
               "momentum factor: the fraction of the momentum buffer that each "
               "step keeps; 0: no momentum");
  visitor.real("dampening", dampening, between(0, 1),
               "the gradient enters the momentum buffer with the factor 1 - "
               "dampening, except in the first step");
  visitor.real("weight_decay", weight_decay, non_negative(),
               "L2 penalty: adds this multiple of the weights to the gradient");
  visitor.boolean("decay_weights_only", decay_weights_only,
                  "exclude biases and normalization layers from weight decay");
  visitor.boolean(
    "nesterov", nesterov,
    "use Nesterov momentum; requires momentum above 0 and dampening = 0");
  if (momentum == 0)
    visitor.mark_ineffective("dampening", "momentum is 0");
  if (weight_decay == 0)
    visitor.mark_conflicting("decay_weights_only", "weight_decay is 0");
}

} // namespace caps
