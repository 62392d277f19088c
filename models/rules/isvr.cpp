// The update rules of PDMM-ISVR and ADMM-ISVR (implicit stochastic variance
// reduction: Niwa et al., ICML 2021). With z_j the dual variable from each of
// the node's E neighbors, and a_j the sign of that edge:
//
//     w = (w/lr - gamma g + eta sum_j a_j z_j) / (1/lr + E eta)
//
// The option `piw` is the weight of the duals, from which `isvr_eta` derives
// eta. Gamma is 1 unless the option `use_gcoef` is set. `run` in dual_edge.cpp
// applies the step. PDMM uses the last dual of each edge, and ADMM a running
// average. The option `degree` replaces E in eta and gamma, so that all nodes
// weigh their losses equally on an irregular graph.

#include "models/rules/isvr.hpp"

#include <fmt/format.h>

#include <cmath>

namespace caps {

namespace {

double isvr_degree(const isvr_options& options, size_t neighbors) {
  return options.degree > 0 && neighbors > 0 ? options.degree
                                             : static_cast<double>(neighbors);
}

} // namespace

double isvr_eta(const isvr_options& options, double learning_rate,
                size_t neighbors) {
  if (!(learning_rate > 0) || !std::isfinite(learning_rate))
    throw input_error(fmt::format("isvr: the learning rate is {}, but must be "
                                  "positive",
                                  learning_rate));
  if (options.steps_per_round < 1)
    throw input_error(fmt::format("isvr: a round has {} steps, but must have 1 "
                                  "or more",
                                  options.steps_per_round));
  auto p = options.piw;
  auto steps = static_cast<double>(options.steps_per_round);
  auto edges = isvr_degree(options, neighbors);
  auto eta = p / (learning_rate * (steps * edges + steps - p * edges));
  if (!(p > 0) || !(eta > 0) || !std::isfinite(eta))
    throw input_error(fmt::format(
      "isvr: piw {} with {} steps per round and {:g} neighbors gives eta {}, "
      "which must be positive; choose piw above 0 and below {}",
      p, options.steps_per_round, edges, eta,
      neighbors == 0 ? INFINITY : steps * (edges + 1) / edges));
  return eta;
}

void pdmm_isvr(const isvr_options& options, double learning_rate,
               const dual_step& step) {
  auto neighbors = static_cast<double>(step.edges.size());
  auto eta = isvr_eta(options, learning_rate, step.edges.size());
  auto steps = static_cast<double>(options.steps_per_round);
  auto degree = isvr_degree(options, step.edges.size());
  auto gamma = options.use_gcoef
                 ? 1 - learning_rate * eta * degree * (steps / options.piw - 1)
                 : 1.0;
  // Divide the update through, which gives one factor per vector.
  auto denominator = 1 / learning_rate + neighbors * eta;
  run(step, {0, step.next.numel()},
      {.weights = 1 / learning_rate / denominator,
       .gradient = -gamma / denominator,
       .dual = eta / denominator});
}

} // namespace caps
