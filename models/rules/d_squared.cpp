// Computes the half step of D^2 (Tang, Lian, Yan, Zhang and Liu, "D^2:
// decentralized training over decentralized data", ICML 2018). The half step is
// what a node sends and averages with its neighbors. `local` is the result of
// the optimizer's step from `weights`, and `memory` that of the step before.
// The file also checks the paper's conditions on the mixing matrix.

#include "models/rules/d_squared.hpp"

#include "models/kernels/fused_pass.hpp"

#include <fmt/format.h>

namespace caps {

void d_squared(const at::Tensor& weights, const at::Tensor& local,
               const at::Tensor& memory, const at::Tensor& half) {
  fused_pass(into(half, memory), from(weights, local, memory),
             [](auto x, auto s, auto before) {
               return std::make_tuple(s + (x - before), s);
             });
}

void check_d_squared(const mixing_matrix& weights) {
  check_doubly_stochastic(weights);
  check_symmetric(weights);
  auto smallest = smallest_eigenvalue(weights);
  // An even ring with weights 1/3 has an eigenvalue of exactly -1/3.
  if (!(smallest > -1.0 / 3 + 1e-9))
    throw input_error(fmt::format(
      "the mixing matrix has the eigenvalue {:.6g}, but D^2 requires all "
      "eigenvalues above -1/3; set topology.lazy = true to use (I + W)/2",
      smallest));
}

} // namespace caps
