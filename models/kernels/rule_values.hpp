#pragma once

#include <ATen/core/Tensor.h>

#include <type_traits>

/// Operand types for the rules of a fused pass (fused_pass.hpp). A rule is a
/// generic lambda, such as w - rate * g. It runs on single elements on the CPU,
/// and on `whole_tensor`s for other devices and dtypes.
namespace caps {

/// A scalar constant in a rule. It adopts the type of the other operand, so
/// float rules are computed in float.
class coefficient {
public:
  // NOLINTNEXTLINE(google-explicit-constructor): constants are numbers.
  coefficient(double x) : double_(x), float_(static_cast<float>(x)) {}

  template <class T>
  T as() const {
    if constexpr (std::is_same_v<T, float>)
      return float_;
    else
      return double_;
  }

private:
  double double_;
  float float_;
};

inline float operator*(coefficient c, float x) {
  return c.as<float>() * x;
}
inline double operator*(coefficient c, double x) {
  return c.as<double>() * x;
}
inline float operator+(float x, coefficient c) {
  return x + c.as<float>();
}
inline double operator+(double x, coefficient c) {
  return x + c.as<double>();
}

/// Replaces a scalar operand when a rule runs as tensor operations.
struct whole_tensor {
  at::Tensor value;
};

inline whole_tensor operator+(const whole_tensor& x, const whole_tensor& y) {
  return {x.value.add(y.value)};
}
inline whole_tensor operator-(const whole_tensor& x, const whole_tensor& y) {
  return {x.value.sub(y.value)};
}
inline whole_tensor operator*(const whole_tensor& x, const whole_tensor& y) {
  return {x.value.mul(y.value)};
}
inline whole_tensor operator/(const whole_tensor& x, const whole_tensor& y) {
  return {x.value.div(y.value)};
}
inline whole_tensor operator*(coefficient c, const whole_tensor& x) {
  return {x.value.mul(c.as<double>())};
}
inline whole_tensor operator+(const whole_tensor& x, coefficient c) {
  return {x.value.add(c.as<double>())};
}
inline whole_tensor sqrt(const whole_tensor& x) {
  return {x.value.sqrt()};
}
inline whole_tensor max(const whole_tensor& x, const whole_tensor& y) {
  return {x.value.maximum(y.value)};
}
inline whole_tensor nearbyint(const whole_tensor& x) {
  return {x.value.round()};
}
inline whole_tensor operator==(const whole_tensor& x, const whole_tensor& y) {
  return {x.value.eq(y.value)};
}
inline whole_tensor operator!=(const whole_tensor& x, const whole_tensor& y) {
  return {x.value.ne(y.value)};
}

} // namespace caps
