#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>

/// Element-wise loops with runtime SIMD dispatch. Results do not depend on the
/// instruction set, because elements are independent and floating-point
/// contraction is disabled.

namespace caps {

/// A contiguous range of a flat vector.
struct element_range {
  int64_t offset = 0;
  int64_t numel = 0;
};

/// Block length at which a few vectors fit in L1 cache.
constexpr int64_t fused_block_numel = 2048;

namespace fused {

/// SIMD targets that loops are compiled for.
enum class instruction_set : uint8_t { base, avx2, avx512 };

/// Returns the widest instruction set that this CPU supports.
instruction_set best_instruction_set() noexcept;

#ifdef __clang__
#define CAPS_INDEPENDENT_ITERATIONS                                            \
  _Pragma("clang loop vectorize(assume_safety) interleave(enable)")
#define CAPS_AVX512_TARGET "avx512f,avx512vl,avx512dq,avx512bw"
#else
#define CAPS_INDEPENDENT_ITERATIONS _Pragma("GCC ivdep")
#define CAPS_AVX512_TARGET                                                     \
  "avx512f,avx512vl,avx512dq,avx512bw,prefer-vector-width=512"
#endif

/// Not inlined, so that it is compiled once instead of at every call.
template <class F>
[[gnu::flatten, gnu::noinline]] auto with_base_instructions(F f) {
  return f();
}

#ifdef __x86_64__
template <class F>
[[gnu::flatten, gnu::target("avx2")]] auto with_avx2(F f) {
  return f();
}

template <class F>
[[gnu::flatten, gnu::target(CAPS_AVX512_TARGET)]] auto with_avx512(F f) {
  return f();
}
#endif

/// Calls `f`, fully inlined and compiled for `best_instruction_set()`.
template <class F>
auto with_best_instructions(F f) {
#ifdef __x86_64__
  switch (best_instruction_set()) {
    case instruction_set::avx512:
      return with_avx512(f);
    case instruction_set::avx2:
      return with_avx2(f);
    case instruction_set::base:
      break;
  }
#endif
  return with_base_instructions(f);
}

/// Loops peel iterations up to a multiple of this offset. Flat vectors are
/// cache-line aligned, and accesses that straddle lines cost about 20%.
constexpr int64_t aligned_numel = 32;

/// Number of elements in `range` before the first aligned offset.
inline int64_t unaligned_head(element_range range) {
  return std::min(range.numel, -range.offset & (aligned_numel - 1));
}

/// Calls `body(i)` for i in [0, range.numel). Iterations must be independent:
/// outputs may be identical to inputs, but must not partially overlap them.
template <class Body>
void loop(element_range range, Body body) {
  with_best_instructions([=] {
    auto head = unaligned_head(range);
    for (int64_t i = 0; i < head; ++i)
      body(i);
    CAPS_INDEPENDENT_ITERATIONS
    for (auto i = head; i < range.numel; ++i)
      body(i);
  });
}

/// Calls `body(i)` for i in [0, n).
template <class Body>
void loop(int64_t n, Body body) {
  loop(element_range{0, n}, body);
}

/// Counts the i in each range for which `body(i)` is true, and calls `take(k,
/// count)` for range k. The requirements of `loop` apply. `T` is the element
/// type; a counter of the same width keeps the loop vectorized.
template <class T, class Body, class Take>
void count(std::span<const element_range> ranges, Body body, Take take) {
  using counter = std::conditional_t<sizeof(T) == 4, uint32_t, uint64_t>;
  with_best_instructions([=] {
    for (size_t k = 0; k < ranges.size(); ++k) {
      int64_t result = 0;
      auto first = ranges[k].offset;
      auto end = first + ranges[k].numel;
      while (first < end) {
        // Count block by block, so that the narrow counter cannot overflow.
        auto last = std::min(end, first + fused_block_numel);
        counter part = 0;
        CAPS_INDEPENDENT_ITERATIONS
        for (auto i = first; i < last; ++i)
          part += body(i) ? counter{1} : counter{0};
        result += static_cast<int64_t>(part);
        first = last;
      }
      take(k, result);
    }
  });
}

} // namespace fused

/// Prefetches the memory two pages ahead of the elements [first, end) of
/// `values`, because hardware prefetchers stop at page boundaries. Measured to
/// save 10 to 20% in compute-heavy passes. Prefetching past the end is
/// harmless.
template <class T>
void read_ahead(const T* values, int64_t first, int64_t end) {
  constexpr ptrdiff_t line_bytes = 64;
  constexpr ptrdiff_t distance_bytes = 8192;
  auto last = reinterpret_cast<const char*>(values + end) + distance_bytes;
  for (auto line
       = reinterpret_cast<const char*>(values + first) + distance_bytes;
       line < last; line += line_bytes)
    __builtin_prefetch(line);
}

} // namespace caps
