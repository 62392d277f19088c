// A compressor's `precision` option, and the conversion of the values that it
// sends to float16 or bfloat16. A vector that would overflow float16 is sent
// unconverted.

#include "models/compression/value_format.hpp"

#include "models/kernels/vector_loop.hpp"

namespace caps {

namespace {

bool any_infinite(const at::Tensor& half) {
  constexpr uint16_t infinity = 0x7c00;
  auto bits = reinterpret_cast<const uint16_t*>(half.data_ptr<at::Half>());
  return fused::with_best_instructions([bits, n = half.numel()] {
    int32_t found = 0;
    for (int64_t i = 0; i < n; ++i)
      found |= (bits[i] & 0x7fff) == infinity;
    return found;
  });
}

} // namespace

at::Tensor to_half(const at::Tensor& values) {
  auto result = values.to(at::kHalf);
  return any_infinite(result) ? values : result;
}

void value_format::describe(option_visitor& visitor) {
  visitor.choice("precision", name_, {"full", "half", "bfloat16"},
                 "number format of the transmitted values: full (the model's "
                 "dtype), half (float16) or bfloat16");
}

wire_precision value_format::precision() const noexcept {
  if (name_ == "full")
    return wire_precision::exact;
  return name_ == "half" ? wire_precision::half : wire_precision::bfloat16;
}

at::Tensor value_format::encode(const at::Tensor& values) const {
  if (precision() == wire_precision::bfloat16)
    return values.to(at::kBFloat16);
  return precision() == wire_precision::half ? to_half(values) : values;
}

} // namespace caps
