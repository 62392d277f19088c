#pragma once

#include <bit>
#include <cstdint>

namespace caps {

/// Serializes a double as its bit pattern. Use it for every double in an
/// `inspect` overload: CAF 0.17.6 corrupts NaN, loses the sign of zero and
/// hangs on infinity.
struct double_bits {
  double& value;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, double_bits& number) {
  auto bits = std::bit_cast<uint64_t>(number.value);
  if constexpr (Inspector::writes_state) {
    auto problem = f(bits);
    number.value = std::bit_cast<double>(bits);
    return problem;
  } else {
    return f(bits);
  }
}

} // namespace caps
