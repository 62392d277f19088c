#include "models/kernels/difference.hpp"

#include "models/kernels/fused_pass.hpp"

namespace caps {

void difference(const at::Tensor& a, const at::Tensor& b,
                const at::Tensor& result) {
  fused_pass(into(result), from(a, b), [](auto x, auto y) { return x - y; });
}

} // namespace caps
