// The update rule of gradient tracking, in which each node estimates the mean
// gradient of all nodes. `mixed` is the weighted average of the node's and its
// neighbors' estimates. Adding the change of the local gradient gives the new
// estimate, `tracker`. The same pass overwrites `previous` with `gradient`, for
// the next step.

#include "models/rules/gradient_tracking.hpp"

#include "models/kernels/fused_pass.hpp"

namespace caps {

void track_gradient(const at::Tensor& mixed, const at::Tensor& gradient,
                    const at::Tensor& previous, const at::Tensor& tracker) {
  fused_pass(into(tracker, previous), from(mixed, gradient, previous),
             [](auto y, auto g, auto before) {
               return std::make_tuple(y + (g - before), g);
             });
}

} // namespace caps
