// A least-squares problem with a known solution, against which the conformance
// suite tests a protocol.

#include "runtime/experiments/conformance/least_squares_problem.hpp"

#include <ATen/ops/linalg_solve.h>

#include <numeric>
#include <vector>

namespace caps {

at::Tensor minimizer(const run_plan& plan) {
  std::vector<int64_t> all(static_cast<size_t>(plan.data.train->size()));
  std::iota(all.begin(), all.end(), int64_t{0});
  auto samples = plan.data.train->gather(all, at::kDouble);
  // Solve the normal equations X^T X w = X^T y.
  auto transposed = samples.input.t();
  return at::linalg_solve(transposed.matmul(samples.input),
                          transposed.matmul(samples.target));
}

} // namespace caps
