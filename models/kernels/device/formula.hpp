#pragma once

#include "models/kernels/rule_values.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

/// Tracing of fused rules for GPUs. A rule runs once on symbolic operands, and
/// `kernel_source` turns the trace into a kernel. Rules, including those in
/// plugins, are therefore written once for all devices.
namespace caps {

class formula;

/// A symbolic operand: a reference to a value in a `formula`.
struct symbol {
  formula* of;
  uint16_t value;
};

/// The trace of an element-wise rule, in static single assignment form.
class formula {
public:
  enum class action : uint8_t {
    input,
    coefficient,
    add,
    subtract,
    multiply,
    divide,
    square_root,
    larger,
    nearest_integer,
    nearest_half,
    equal,
    unequal,
  };

  /// Step n defines value n from earlier values.
  struct step {
    action what;
    uint16_t x = 0;
    uint16_t y = 0;

    auto operator<=>(const step&) const = default;
  };

  formula() = default;
  formula(const formula&) = delete;
  formula& operator=(const formula&) = delete;

  /// Adds an input.
  symbol input();

  symbol constant(coefficient x);

  symbol apply(action what, symbol x, symbol y);
  symbol apply(action what, symbol x) { return apply(what, x, x); }

  /// Adds `x` as an output.
  void output(symbol x) { outputs_.push_back(x.value); }

  /// Counts the elements for which the comparison `x` is true.
  void count(symbol x) { counted_ = x.value; }

  const std::vector<step>& steps() const noexcept { return steps_; }
  const std::vector<uint16_t>& outputs() const noexcept { return outputs_; }
  size_t inputs() const noexcept { return inputs_; }

  /// The counted predicate, if any.
  std::optional<uint16_t> counted() const noexcept { return counted_; }

  /// Coefficient values, in trace order.
  const std::vector<coefficient>& coefficients() const noexcept {
    return coefficients_;
  }

private:
  symbol next(step x);

  std::vector<step> steps_;
  std::vector<uint16_t> outputs_;
  std::optional<uint16_t> counted_;
  std::vector<coefficient> coefficients_;
  uint16_t inputs_ = 0;
};

inline symbol operator+(symbol x, symbol y) {
  return x.of->apply(formula::action::add, x, y);
}
inline symbol operator-(symbol x, symbol y) {
  return x.of->apply(formula::action::subtract, x, y);
}
inline symbol operator*(symbol x, symbol y) {
  return x.of->apply(formula::action::multiply, x, y);
}
inline symbol operator/(symbol x, symbol y) {
  return x.of->apply(formula::action::divide, x, y);
}
inline symbol operator*(coefficient c, symbol x) {
  return x.of->apply(formula::action::multiply, x.of->constant(c), x);
}
inline symbol operator+(symbol x, coefficient c) {
  return x.of->apply(formula::action::add, x, x.of->constant(c));
}
inline symbol sqrt(symbol x) {
  return x.of->apply(formula::action::square_root, x);
}
inline symbol max(symbol x, symbol y) {
  return x.of->apply(formula::action::larger, x, y);
}
inline symbol nearbyint(symbol x) {
  return x.of->apply(formula::action::nearest_integer, x);
}
inline symbol nearest_half(symbol x) {
  return x.of->apply(formula::action::nearest_half, x);
}
inline symbol operator==(symbol x, symbol y) {
  return x.of->apply(formula::action::equal, x, y);
}
inline symbol operator!=(symbol x, symbol y) {
  return x.of->apply(formula::action::unequal, x, y);
}

} // namespace caps
