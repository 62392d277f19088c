// Rounds values to 16-bit precision without changing their type, so that a
// fused pass can compute what a receiver would decode. Compression uses this to
// detect which elements have changed. The `whole_tensor` overloads serve passes
// that run as tensor operations, as on a GPU.

#pragma once

#include "models/kernels/rule_values.hpp"

#include <c10/util/BFloat16.h>

#include <algorithm>
#include <bit>
#include <cstdint>

namespace caps {

/// Rounds `x` to the nearest IEEE 754 half-precision value, ties to even. Valid
/// for magnitudes below 65520; larger ones give an unspecified result of at
/// least that magnitude.
///
/// Adds and subtracts a power of two whose float ulp equals the half-precision
/// ulp of `x` (at least 2^-24). In loops, this is three times as fast as
/// LibTorch's round-trip conversion.
inline float nearest_half(float x) {
  constexpr uint32_t sign_bit = 0x8000'0000;
  constexpr uint32_t exponent_bits = 0x7f80'0000;
  auto bits = std::bit_cast<uint32_t>(x);
  auto power = std::bit_cast<float>(std::clamp(
    (bits & exponent_bits) + (13U << 23), std::bit_cast<uint32_t>(0.5F),
    std::bit_cast<uint32_t>(0x1p127F)));
  auto magnitude = (std::bit_cast<float>(bits & ~sign_bit) + power) - power;
  return std::bit_cast<float>(std::bit_cast<uint32_t>(magnitude)
                              | (bits & sign_bit));
}
inline double nearest_half(double x) {
  return nearest_half(static_cast<float>(x));
}
inline whole_tensor nearest_half(const whole_tensor& x) {
  return {x.value.to(at::kHalf).to(x.value.scalar_type())};
}

/// Rounds `x` to the nearest bfloat16 value (8 significant bits), ties to even.
inline float nearest_bfloat16(float x) {
  return static_cast<float>(c10::BFloat16{x});
}
inline double nearest_bfloat16(double x) {
  return nearest_bfloat16(static_cast<float>(x));
}
inline whole_tensor nearest_bfloat16(const whole_tensor& x) {
  return {x.value.to(at::kBFloat16).to(x.value.scalar_type())};
}

} // namespace caps
