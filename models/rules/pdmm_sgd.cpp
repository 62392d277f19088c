// The update rules of PDMM-SGD and ADMM-SGD (Niwa et al., KDD 2020), in which
// neighbors exchange dual variables. This file computes the coefficients of the
// equations in the header, and `run` in dual_edge.cpp applies them.

#include "models/rules/pdmm_sgd.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

void require(bool holds, const char* name, double value,
             const char* description) {
  if (!holds || !std::isfinite(value))
    throw input_error(fmt::format("pdmm_sgd: {} is {}, but must be {}", name,
                                  value, description));
}

/// Calls `f(range, fan_in)` for each run of parameters with equal fan-in, such
/// as a weight and its bias.
template <class F>
void for_each_fan_in(const parameter_layout& layout, F f) {
  element_range range;
  int64_t fan_in = 0;
  for (const auto& entry : layout.entries()) {
    if (entry.fan_in != fan_in) {
      if (range.numel > 0)
        f(range, fan_in);
      range = {entry.offset, 0};
      fan_in = entry.fan_in;
    }
    range.numel += entry.numel;
  }
  if (range.numel > 0)
    f(range, fan_in);
}

} // namespace

void check(const pdmm_sgd_options& options, double learning_rate) {
  require(options.mu > 0, "mu", options.mu, "positive");
  require(options.eta > 0, "eta", options.eta, "positive");
  require(options.rho >= 0, "rho", options.rho, "0 or more");
  require(learning_rate > 0, "the learning rate", learning_rate, "positive");
}

void pdmm_sgd(const pdmm_sgd_options& options, double learning_rate,
              const parameter_layout& layout, const dual_step& step) {
  check(options, learning_rate);
  if (layout.numel() != step.next.numel())
    throw error(fmt::format("pdmm_sgd got {} parameters, but the model has {}",
                            step.next.numel(), layout.numel()));
  // In the symbols of pdmm_sgd.hpp, `mu` is m, `pull` is e and `proximity` is
  // rho.
  auto mu = 1 / learning_rate;
  auto neighbors = static_cast<double>(step.edges.size());
  auto degree = options.degree > 0 ? options.degree : std::max(neighbors, 1.0);
  auto pull = step.edges.empty() ? 0 : mu * (options.eta / options.mu);
  auto proximity = step.edges.empty() ? 0 : options.rho;
  // The factors depend on the layer's fan-in, so each layer has its own pass.
  for_each_fan_in(layout, [&](element_range range, int64_t fan_in) {
    auto scale = std::sqrt(static_cast<double>(fan_in));
    auto denominator = mu + neighbors / degree * scale * (pull + proximity);
    run(step, range,
        {.weights = mu / denominator,
         .gradient = -1 / denominator,
         .dual = scale * pull / degree / denominator,
         .parameters = scale * proximity / degree / denominator});
  });
}

} // namespace caps
