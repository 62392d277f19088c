#include "models/kernels/device/kernel_source.hpp"

#include <fmt/format.h>

#include <iterator>

namespace caps {

namespace {

/// Device equivalents of `std::max` and `nearest_half`.
constexpr auto helpers = R"(
static __device__ real larger(real x, real y) { return x < y ? y : x; }

static __device__ real nearest_half(real wide) {
  union { float value; unsigned bits; } x, power;
  x.value = static_cast<float>(wide);
  const unsigned sign = x.bits & 0x80000000u;
  x.bits ^= sign;
  power.bits = (x.bits & 0x7f800000u) + (13u << 23);
  if (power.bits < 0x3f000000u) power.bits = 0x3f000000u;
  if (power.bits > 0x7f000000u) power.bits = 0x7f000000u;
  x.value = (x.value + power.value) - power.value;
  x.bits |= sign;
  return x.value;
}
)";

/// Returns the CUDA expression of an operation, with {0} and {1} as operands.
const char* form_of(formula::action x) {
  using enum formula::action;
  switch (x) {
    case input:
      return "in{0}[k]";
    case coefficient:
      return "c{0}";
    case add:
      return "v{0} + v{1}";
    case subtract:
      return "v{0} - v{1}";
    case multiply:
      return "v{0} * v{1}";
    case divide:
      return "v{0} / v{1}";
    case square_root:
      return "square_root(v{0})";
    case larger:
      return "larger(v{0}, v{1})";
    case nearest_integer:
      return "nearest_integer(v{0})";
    case nearest_half:
      return "nearest_half(v{0})";
    case equal:
      return "v{0} == v{1}";
    case unequal:
      return "v{0} != v{1}";
  }
  return "";
}

} // namespace

std::string kernel_source(const formula& x) {
  std::string result = helpers;
  auto put
    = [&]<class... Args>(fmt::format_string<Args...> form, Args&&... args) {
        fmt::format_to(std::back_inserter(result), form,
                       std::forward<Args>(args)...);
      };
  put("\nextern \"C\" __global__ void compute(int64 first, int64 numel");
  for (size_t i = 0; i < x.inputs(); ++i)
    put(", const real* from{}", i);
  for (size_t i = 0; i < x.outputs().size(); ++i)
    put(", real* to{}", i);
  for (size_t i = 0; i < x.coefficients().size(); ++i)
    put(", real c{}", i);
  put("{}) {{\n", x.counted() ? ", uint64* count" : "");
  for (size_t i = 0; i < x.inputs(); ++i)
    put("  real in{}[{}];\n", i, kernel_elements);
  put("  const int64 begin = blockIdx.x * int64({}) + threadIdx.x;\n",
      kernel_threads * kernel_elements);
  auto loop = [&] {
    put("  #pragma unroll\n"
        "  for (int k = 0; k < {}; ++k) {{\n"
        "    const int64 i = begin + k * {};\n"
        "    if (i >= numel) break;\n",
        kernel_elements, kernel_threads);
  };
  loop();
  for (size_t i = 0; i < x.inputs(); ++i)
    put("    in{0}[k] = from{0}[first + i];\n", i);
  put("  }}\n");
  if (x.counted())
    put("  unsigned counted = 0;\n");
  loop();
  for (size_t i = 0; i < x.steps().size(); ++i) {
    const auto& [what, a, b] = x.steps()[i];
    put("    const auto v{} = {};\n", i,
        fmt::format(fmt::runtime(form_of(what)), a, b));
  }
  for (size_t i = 0; i < x.outputs().size(); ++i)
    put("    to{}[first + i] = v{};\n", i, x.outputs()[i]);
  if (x.counted())
    put("    counted += v{} ? 1 : 0;\n", *x.counted());
  put("  }}\n");
  if (x.counted())
    put("  add_to_count(count, counted);\n");
  put("}}\n");
  return result;
}

} // namespace caps
