// The attacks with which a simulated malicious (Byzantine) node corrupts its
// gradients.

#include "models/training/byzantine.hpp"

#include "messages/base/random_stream.hpp"

#include <ATen/ops/empty.h>

#include <algorithm>

namespace caps {

void corrupt_gradient(const at::Tensor& gradient,
                      const byzantine_attack& attack, uint64_t seed) {
  constexpr double magnitude_max = 1e12; // its square fits in float32
  gradient.mul_(attack.factor);
  if (attack.noise > 0) {
    random_stream stream{seed};
    auto noise = at::empty(gradient.sizes(), at::kDouble);
    std::generate_n(noise.data_ptr<double>(), noise.numel(),
                    [&] { return attack.noise * stream.normal(); });
    gradient.add_(noise.to(gradient.options()));
  }
  gradient.nan_to_num_().clamp_(-magnitude_max, magnitude_max);
}

} // namespace caps
