// The optimizers Adam and AdamW, as PyTorch defines them. The header gives the
// equations.

#include "models/optim/adam.hpp"

#include <ATen/ops/zeros_like.h>

#include "models/tensor/memory_traffic.hpp"
#include <cmath>

namespace caps {

adam::adam(const adam_options& options, const parameter_layout& layout)
  : optimizer(options.learning_rate), options_(options),
    ranges_(decay_ranges(layout, options.decay_weights_only)) {}

void adam::step(const at::Tensor& weights, const at::Tensor& gradient,
                const at::Tensor& next) {
  // Charge simulated time for 3 passes over memory (weights, gradient, result),
  // plus a read and a write of each moment, and of AMSGrad's maximum.
  count_passes(options_.amsgrad ? 9 : 7, weights);
  // Keep moments that `write_state` has set before the first step.
  if (steps_ == 0)
    for (const auto& [name, vector] : state_vectors())
      if (!vector->defined())
        *vector = at::zeros_like(weights);
  ++steps_;
  auto bias = [this](double beta) {
    return options_.bias_correction
             ? 1 - std::pow(beta, static_cast<double>(steps_))
             : 1;
  };
  coefficient keep1 = options_.beta1;
  coefficient take1 = 1 - options_.beta1;
  coefficient keep2 = options_.beta2;
  coefficient take2 = 1 - options_.beta2;
  coefficient eps = options_.eps;
  coefficient rate = learning_rate() / bias(options_.beta1);
  coefficient unbias = 1 / std::sqrt(bias(options_.beta2));
  for (const auto& [range, decays] : ranges_) {
    // One rule covers both variants: Adam decays through `add`, AdamW through
    // `shrink`, and the other coefficient is neutral.
    auto decay = decays ? options_.weight_decay : 0;
    coefficient add = options_.decoupled_decay ? 0 : decay;
    coefficient shrink
      = options_.decoupled_decay ? 1 - learning_rate() * decay : 1;
    auto moments = [=](auto w, auto g, auto m, auto s) {
      auto d = g + add * w;
      return std::make_tuple(keep1 * m + take1 * d,
                             keep2 * s + take2 * (d * d));
    };
    auto updated = [=](auto w, auto m, auto s) {
      using std::sqrt;
      return shrink * w - rate * (m / (unbias * sqrt(s) + eps));
    };
    if (options_.amsgrad)
      fused_pass(range, into(next, mean_, square_, largest_square_),
                 from(weights, gradient, mean_, square_, largest_square_),
                 [=](auto w, auto g, auto m, auto s, auto largest) {
                   using std::max;
                   auto [u, v] = moments(w, g, m, s);
                   auto top = max(largest, v);
                   return std::make_tuple(updated(w, u, top), u, v, top);
                 });
    else
      fused_pass(range, into(next, mean_, square_),
                 from(weights, gradient, mean_, square_),
                 [=](auto w, auto g, auto m, auto s) {
                   auto [u, v] = moments(w, g, m, s);
                   return std::make_tuple(updated(w, u, v), u, v);
                 });
  }
}

std::map<std::string, at::Tensor*> adam::state_vectors() {
  std::map<std::string, at::Tensor*> result{{"exp_avg", &mean_},
                                            {"exp_avg_sq", &square_}};
  if (options_.amsgrad)
    result["max_exp_avg_sq"] = &largest_square_;
  return result;
}

void adam::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  visitor.integer("steps", steps_);
  visitor.tensor("mean", mean_);
  visitor.tensor("square", square_);
  visitor.tensor("largest_square", largest_square_);
}

void adam_options::describe(option_visitor& visitor) {
  visitor.real("lr", learning_rate, non_negative(), "learning rate");
  visitor.real(
    "beta1", beta1, between_open(0, 1),
    "decay rate per step of the moving average of the gradient (first moment)");
  visitor.real("beta2", beta2, between_open(0, 1),
               "decay rate per step of the moving average of the squared "
               "gradient (second moment)");
  visitor.real("eps", eps, positive(),
               "term added to the denominator for numerical stability");
  visitor.real(
    "weight_decay", weight_decay, non_negative(),
    decoupled_decay
      ? "decoupled weight decay: each step multiplies the weights by 1 - lr "
        "weight_decay"
      : "L2 penalty: adds this multiple of the weights to the gradient");
  visitor.boolean("decay_weights_only", decay_weights_only,
                  "exclude biases and normalization layers from weight decay");
  visitor.boolean("amsgrad", amsgrad,
                  "divide by the largest second moment so far instead of the "
                  "current one (AMSGrad)");
  visitor.boolean("bias_correction", bias_correction,
                  "divide the moment estimates by 1 - beta^t at step t, which "
                  "corrects for their start at zero; set to false for FedAdam");
  if (weight_decay == 0)
    visitor.mark_conflicting("decay_weights_only", "weight_decay is 0");
}

} // namespace caps
