// Makes the residual of error feedback follow the learning rate, so that an
// update that was held back is later applied at its original size.

#include "actors/protocols/core/residual_scaler.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

std::optional<double> follow_rate(double& last, const scheduled_rate& rate) {
  // `last` is 0 if no rate is known, and negative if all rates so far were 0.
  if (rate.current == 0) {
    if (last == 0)
      last = -1;
    return std::nullopt;
  }
  // After a snapshot without rates, a server's rate is unknown until it
  // replies.
  if (std::isnan(rate.current))
    return 1;
  // Lower rates count as this one. Under an exponential decay, the residual
  // would otherwise grow until it overflows float32.
  constexpr double rate_min = 1e-10;
  auto current = std::max(rate.current, rate_min);
  auto before = std::exchange(last, current);
  auto scale = before == 0 ? 1 : std::max(before, 0.0) / current;
  // A residual that has grown at a low rate would still be in the momentum when
  // the schedule restarts, and be applied at many times its size.
  return rate.may_amplify ? std::min(scale, 1.0) : scale;
}

} // namespace

std::optional<double> residual_scaler::next(const scheduled_rates& rates,
                                            applied_by rule) {
  auto inner = follow_rate(inner_, rates.inner);
  auto outer = follow_rate(outer_, rates.outer);
  if (rule == applied_by::none)
    return 1;
  return rule == applied_by::inner ? inner : outer;
}

void residual_scaler::visit_state(state_visitor& visitor) {
  visit_value(visitor, "inner_rate", inner_);
  visit_value(visitor, "outer_rate", outer_);
}

} // namespace caps
