// The consensus step of CHOCO-SGD, a decentralized SGD with compressed
// messages. The header gives the equations. A node's public copy is the version
// of its parameters that its neighbors have reconstructed from its messages.

#include "models/rules/choco.hpp"

#include "models/kernels/fused_pass.hpp"

#include <fmt/format.h>

namespace caps {

void choco_average(const at::Tensor& half, const at::Tensor& own_copy,
                   const at::Tensor& their_copy, double weight,
                   double step_size, const at::Tensor& next) {
  if (!(step_size > 0 && step_size <= 1))
    throw input_error(fmt::format("choco: gamma is {}, but must be above 0 and "
                                  "at most 1",
                                  step_size));
  fused_pass(
    into(next), from(half, their_copy, own_copy),
    [c = coefficient{step_size * weight}](auto x, auto theirs, auto own) {
      return x + c * (theirs - own);
    });
}

} // namespace caps
