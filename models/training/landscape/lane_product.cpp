#include "models/training/landscape/lane_product.hpp"

#include "models/kernels/vector_loop.hpp"

#include <algorithm>
#include <cstring>

namespace caps {

namespace {

// Sums stay in registers only where no loop is left.
#ifdef __clang__
#define CAPS_UNROLL _Pragma("unroll")
#else
#define CAPS_UNROLL _Pragma("GCC unroll 8")
#endif

/// Outputs whose weights lie together.
constexpr int64_t block_outputs = 8;

using vector4 [[gnu::vector_size(16)]] = float;
using vector8 [[gnu::vector_size(32)]] = float;
using vector16 [[gnu::vector_size(64)]] = float;

/// Vectors beside each other that a weight is multiplied with.
constexpr int vectors_at_once = 3;

/// `Outputs` rows of the result, in `vectors_at_once` vectors from `at` on, all
/// of which stay in registers.
template <class Vector, int Outputs>
[[gnu::always_inline]] inline void
multiply_tile(const lane_product& x, int64_t at, int64_t first,
              const float* weights, int64_t stride) {
  constexpr auto width = static_cast<int64_t>(sizeof(Vector) / sizeof(float));
  Vector sums[Outputs][vectors_at_once];
  CAPS_UNROLL
  for (int m = 0; m < Outputs; ++m) {
    CAPS_UNROLL
    for (int v = 0; v < vectors_at_once; ++v)
      sums[m][v] = Vector{} + x.bias[first + m];
  }
  for (const auto* row : x.rows) {
    Vector in[vectors_at_once];
    CAPS_UNROLL
    for (int v = 0; v < vectors_at_once; ++v)
      std::memcpy(&in[v], row + at + v * width, sizeof(Vector));
    CAPS_UNROLL
    for (int m = 0; m < Outputs; ++m) {
      CAPS_UNROLL
      for (int v = 0; v < vectors_at_once; ++v)
        sums[m][v] += weights[m] * in[v];
    }
    weights += stride;
  }
  CAPS_UNROLL
  for (int m = 0; m < Outputs; ++m) {
    CAPS_UNROLL
    for (int v = 0; v < vectors_at_once; ++v)
      std::memcpy(x.out + (first + m) * x.out_stride + at + v * width,
                  &sums[m][v], sizeof(Vector));
  }
}

/// As many of the `left` outputs of a block as a tile has, but for `Outputs` at
/// most; returns how many.
template <class Vector, int Outputs>
[[gnu::always_inline]] inline int64_t
multiply_some(const lane_product& x, int64_t at, int64_t first,
              const float* weights, int64_t stride, int64_t left) {
  if constexpr (Outputs > 1)
    if (left < Outputs)
      return multiply_some<Vector, Outputs - 1>(x, at, first, weights, stride,
                                                left);
  multiply_tile<Vector, Outputs>(x, at, first, weights, stride);
  return Outputs;
}

/// Goes through the result column by column, so that their part of the rows
/// stays in the nearest cache.
template <class Vector, int Outputs>
[[gnu::always_inline]] inline void multiply_all(const lane_product& x) {
  constexpr auto width = static_cast<int64_t>(sizeof(Vector) / sizeof(float));
  constexpr auto step = vectors_at_once * width;
  static_assert(lane_count % step == 0);
  auto depth = static_cast<int64_t>(x.rows.size());
  for (int64_t at = 0; at < x.width; at += step)
    for (int64_t block = 0; block < x.outputs; block += block_outputs) {
      auto size = std::min(block_outputs, x.outputs - block);
      for (int64_t done = 0; done < size;)
        done += multiply_some<Vector, Outputs>(x, at, block + done,
                                               x.weights + block * depth + done,
                                               size, size - done);
    }
}

#ifdef __x86_64__
[[gnu::target("avx2,fma")]] void multiply_avx2(const lane_product& x) {
  multiply_all<vector8, 4>(x);
}

[[gnu::target(CAPS_AVX512_TARGET)]] void
multiply_avx512(const lane_product& x) {
  multiply_all<vector16, 8>(x);
}
#endif

void multiply_base(const lane_product& x) {
  multiply_all<vector4, 4>(x);
}

auto best_multiply() {
#ifdef __x86_64__
  switch (fused::best_instruction_set()) {
    case fused::instruction_set::avx512:
      return multiply_avx512;
    case fused::instruction_set::avx2:
      // Nearly all that have the one have the other.
      return __builtin_cpu_supports("fma") ? multiply_avx2 : multiply_base;
    case fused::instruction_set::base:
      break;
  }
#endif
  return multiply_base;
}

} // namespace

void multiply(const lane_product& x) {
  static const auto best = best_multiply();
  best(x);
}

void pack_weights(const float* from, int64_t outputs, int64_t depth,
                  float* to) {
  for (int64_t block = 0; block < outputs; block += block_outputs) {
    auto size = std::min(block_outputs, outputs - block);
    for (int64_t k = 0; k < depth; ++k)
      for (int64_t m = 0; m < size; ++m)
        to[block * depth + k * size + m] = from[(block + m) * depth + k];
  }
}

} // namespace caps
