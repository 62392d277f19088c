// Applies an outer optimizer at the end of a round of local steps. `anchor_`
// (theta) holds the parameters from the start of the round, and `weights`
// arrives as the mean of the nodes' parameters. Their difference, times
// `scale`, is the pseudo-gradient. Each peer takes this step itself, as in
// DiLoCo and SlowMo; servers do not use this class.

#include "models/optim/outer_step.hpp"

#include "models/kernels/fused_pass.hpp"
#include "models/optim/outer_optimizer.hpp"

namespace caps {

void outer_step::begin(const at::Tensor& start) {
  if (!anchor_.defined())
    anchor_ = start;
}

void outer_step::step(flat_buffer& weights, flat_buffer& delta, double scale) {
  delta.renew([&](const at::Tensor& pseudo_gradient) {
    fused_pass(into(pseudo_gradient), from(anchor_, weights.read()),
               [c = coefficient{scale}](auto theta, auto mean) {
                 return c * (theta - mean);
               });
  });
  weights.renew(
    [&](const at::Tensor& next) { rule_->step(anchor_, delta.read(), next); });
  anchor_ = weights.read();
}

void outer_step::visit_state(state_visitor& visitor) {
  visitor.tensor("anchor", anchor_);
  visitor.enter("outer");
  visit_state_except_lr(visitor, *rule_);
  visitor.leave();
}

} // namespace caps
