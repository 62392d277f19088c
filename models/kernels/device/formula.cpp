#include "models/kernels/device/formula.hpp"

#include "messages/base/errors.hpp"

#include <limits>

namespace caps {

symbol formula::next(step x) {
  if (steps_.size() == std::numeric_limits<uint16_t>::max())
    throw error("an update rule has more than 65535 operations");
  steps_.push_back(x);
  return {this, static_cast<uint16_t>(steps_.size() - 1)};
}

symbol formula::input() {
  return next({action::input, inputs_++});
}

symbol formula::constant(coefficient x) {
  coefficients_.push_back(x);
  return next(
    {action::coefficient, static_cast<uint16_t>(coefficients_.size() - 1)});
}

symbol formula::apply(action what, symbol x, symbol y) {
  return next({what, x.value, y.value});
}

} // namespace caps
