// Layer-wise adaptive rate scaling (You, Gitman and Ginsburg, "Large batch
// training of convolutional networks", 2017, algorithm 1).

#include "models/optim/lars.hpp"

#include "models/kernels/norms.hpp"

#include <ATen/ops/zeros_like.h>

#include "models/tensor/memory_traffic.hpp"
#include <fmt/format.h>

namespace caps {

lars::lars(const lars_options& options, const parameter_layout& layout)
  : optimizer(options.learning_rate), options_(options),
    numel_(layout.numel()) {
  for (const auto& entry : layout.entries()) {
    ranges_.push_back({entry.offset, entry.numel});
    is_excluded_.push_back(options.weights_only && !is_weight(entry.role));
  }
}

bool lars::norms_cached_for(const at::Tensor& weights) const {
  // The weak pointer prevents reuse of a destroyed tensor's address.
  return written_
         && written_->_unsafe_get_target() == weights.unsafeGetTensorImpl()
         && weights._version() == version_;
}

double lars::local_rate(double weights_norm, double gradient_norm) const {
  auto local = options_.trust_coefficient * weights_norm
               / (gradient_norm + options_.weight_decay * weights_norm);
  auto usable = weights_norm > 0 && gradient_norm > 0
                && std::isfinite(weights_norm) && std::isfinite(gradient_norm)
                && std::isfinite(local);
  return usable ? local : 1;
}

double lars::step_parameter(size_t index, double local,
                            const flat_view& weights, const flat_view& gradient,
                            const flat_view& next) {
  coefficient momentum = options_.momentum;
  coefficient rate = learning_rate() * local;
  coefficient decay = is_excluded_[index] ? 0 : options_.weight_decay;
  auto move = [=](auto w, auto g) { return rate * (g + decay * w); };
  auto range = ranges_[index];
  // Measure the new weights while writing them, which saves the next step a
  // pass.
  running_norm result{range};
  auto pass = [&](const auto& outs, const auto& ins, auto rule) {
    for_each_block(next, range, [&](element_range block) {
      if (next.element_wise())
        result.fused_pass(block, outs, ins, rule);
      else
        fused_pass(block, outs, ins, rule);
    });
  };
  if (options_.momentum != 0)
    pass(into(next, velocity_), from(weights, gradient, velocity_),
         [=](auto w, auto g, auto v) {
           auto u = momentum * v + move(w, g);
           return std::make_tuple(w - u, u);
         });
  else
    pass(into(next), from(weights, gradient),
         [=](auto w, auto g) { return w - move(w, g); });
  return result.result();
}

void lars::step(const at::Tensor& weights, const at::Tensor& gradient,
                const at::Tensor& next) {
  // Charge simulated time for 3 passes over memory (weights, gradient, result),
  // 2 for the norms, and a read and a write of the momentum.
  count_passes(options_.momentum != 0 ? 7 : 5, weights);
  flat_view w{weights};
  flat_view g{gradient};
  flat_view target{next};
  if (w.numel() != numel_)
    throw error(fmt::format("lars got {} parameters, but the model has {}",
                            w.numel(), numel_));
  if (options_.momentum != 0 && !velocity_.defined())
    velocity_ = at::zeros_like(weights);
  auto is_cached = norms_cached_for(weights);
  written_.reset();
  // With tensor operations, as on a GPU, compute all norms up front. With CPU
  // loops, take each norm just before the layer's update, which then finds the
  // layer in the cache.
  std::vector<double> gradient_norms;
  if (w.element_wise()) {
    norms_.resize(ranges_.size());
  } else {
    norms_ = norms(w, ranges_);
    gradient_norms = norms(g, ranges_);
    is_cached = true;
  }
  for (size_t i = 0; i < ranges_.size(); ++i) {
    auto range = ranges_[i];
    auto weights_norm = is_cached ? norms_[i] : norm(w, range);
    double local = 1;
    if (!is_excluded_[i])
      local
        = local_rate(weights_norm, gradient_norms.empty() ? norm(g, range)
                                                          : gradient_norms[i]);
    norms_[i] = step_parameter(i, local, w, g, target);
  }
  // Remember which tensor the cached norms belong to.
  if (target.element_wise()) {
    written_.emplace(next.getIntrusivePtr());
    version_ = next._version();
  }
}

std::map<std::string, at::Tensor*> lars::state_vectors() {
  if (options_.momentum == 0)
    return {};
  return {{"momentum_buffer", &velocity_}};
}

void lars::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  visitor.tensor("velocity", velocity_);
}

void lars_options::describe(option_visitor& visitor) {
  visitor.real("lr", learning_rate, non_negative(), "learning rate");
  visitor.real("momentum", momentum, between_open(0, 1),
               "momentum factor: the fraction of the momentum buffer that each "
               "step keeps; 0: no momentum");
  visitor.real("weight_decay", weight_decay, non_negative(),
               "L2 penalty: adds this multiple of the weights to the gradient");
  visitor.real("trust_coefficient", trust_coefficient, positive(),
               "size of a layer's update as a fraction of the norm of its "
               "weights, before lr and momentum are applied");
  visitor.boolean(
    "weights_only", weights_only,
    "exclude biases and normalization layers from adaptation and weight decay");
}

} // namespace caps
