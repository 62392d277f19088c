#pragma once

#include "models/kernels/vector_loop.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#ifdef __x86_64__
#include <immintrin.h>
#endif

/// Fused passes over vectors that exceed the caches. A CPU reads a cache line
/// before writing it, and prefetches only within a page. These passes therefore
/// use non-temporal stores for outputs that are not also inputs, and interleave
/// two pages per vector. Averaging three vectors measured 25% less time.
namespace caps::fused {

/// Whether outputs would be evicted before they are read again: the vector is
/// large, and `range` is more than the few blocks that a rule may revisit.
template <class T>
constexpr bool is_long(int64_t numel, element_range range) {
  constexpr int64_t bytes_min = int64_t{16} << 20;
  return numel * static_cast<int64_t>(sizeof(T)) >= bytes_min
         && range.numel > 4 * fused_block_numel;
}

#ifdef __x86_64__

/// Elements per page, and pages that are interleaved.
constexpr int64_t page_numel = 1024;
constexpr int64_t pages_at_once = 2;

/// Elements staged per store, in whole cache lines. With half as many, rules
/// with three outputs measured twice as slow (AMD EPYC) when all vectors had
/// the same page offset.
constexpr int64_t staged_numel = 128;
constexpr int64_t line_bytes = 64;

/// Copies one cache line with non-temporal stores. Both pointers must be
/// line-aligned.
template <instruction_set set>
void write_line(const void* from, void* to);

template <>
[[gnu::target("avx512f")]] inline void
write_line<instruction_set::avx512>(const void* from, void* to) {
  _mm512_stream_si512(static_cast<__m512i*>(to), _mm512_load_si512(from));
}

template <>
[[gnu::target("avx2")]] inline void
write_line<instruction_set::avx2>(const void* from, void* to) {
  auto half = static_cast<const __m256i*>(from);
  auto target = static_cast<__m256i*>(to);
  _mm256_stream_si256(target, _mm256_load_si256(half));
  _mm256_stream_si256(target + 1, _mm256_load_si256(half + 1));
}

/// A fused pass with non-temporal stores.
template <class T, size_t Outs, size_t Ins, class MakeBody>
class streaming_pass {
public:
  /// @param out outputs, aligned to cache lines
  /// @param make_body `make_body(out, in)` returns a function of i that writes
  ///   element i of the outputs
  streaming_pass(const std::array<T*, Outs>& out,
                 const std::array<const T*, Ins>& in, MakeBody make_body)
    : out_(out), in_(in), make_body_(make_body) {
    std::ranges::transform(out, non_temporal_.begin(), [&](const T* output) {
      return !std::ranges::contains(in, output);
    });
  }

  /// Processes [0, numel). `numel` must be a multiple of `page_numel *
  /// pages_at_once`.
  template <instruction_set set>
  void run(int64_t numel) const {
    for (int64_t first = 0; first < numel; first += page_numel * pages_at_once)
      for (int64_t i = 0; i < page_numel; i += staged_numel)
        for (int64_t page = 0; page < pages_at_once; ++page)
          run_chunk<set>(first + page * page_numel + i);
    _mm_sfence(); // order the non-temporal stores before later ones
  }

private:
  template <instruction_set set>
  void run_chunk(int64_t first) const {
    // Compute write-only outputs into a small buffer, from which whole cache
    // lines are streamed out. Outputs that were just read are in the cache, and
    // are written directly.
    alignas(line_bytes) std::array<std::array<T, staged_numel>, Outs> results;
    auto out = out_;
    auto in = in_;
    for (size_t k = 0; k < Outs; ++k)
      out[k] = non_temporal_[k] ? results[k].data() : out_[k] + first;
    for (auto& input : in)
      input += first;
    auto body = make_body_(out, in);
    CAPS_INDEPENDENT_ITERATIONS
    for (int64_t i = 0; i < staged_numel; ++i)
      body(i);
    constexpr auto line_numel = line_bytes / static_cast<int64_t>(sizeof(T));
    for (size_t k = 0; k < Outs; ++k)
      for (int64_t i = 0; non_temporal_[k] && i < staged_numel; i += line_numel)
        write_line<set>(results[k].data() + i, out_[k] + first + i);
  }

  std::array<T*, Outs> out_;
  std::array<const T*, Ins> in_;
  MakeBody make_body_;
  /// Set for each output that is not also an input.
  std::array<bool, Outs> non_temporal_{};
};

#endif

/// Runs a `streaming_pass` over a prefix of the `numel` elements and returns
/// its length. Returns 0 without CPU support or if an output is not
/// line-aligned.
template <class T, size_t Outs, size_t Ins, class MakeBody>
int64_t run_streaming_pass([[maybe_unused]] int64_t numel,
                           [[maybe_unused]] const std::array<T*, Outs>& out,
                           [[maybe_unused]] const std::array<const T*, Ins>& in,
                           [[maybe_unused]] MakeBody make_body) {
#ifdef __x86_64__
  auto at_line = [](const T* output) {
    return reinterpret_cast<uintptr_t>(output) % line_bytes == 0;
  };
  auto set = best_instruction_set();
  if (set != instruction_set::base && std::ranges::all_of(out, at_line)) {
    numel -= numel % (page_numel * pages_at_once);
    streaming_pass pass{out, in, make_body};
    if (set == instruction_set::avx512)
      with_avx512([=] { pass.template run<instruction_set::avx512>(numel); });
    else
      with_avx2([=] { pass.template run<instruction_set::avx2>(numel); });
    return numel;
  }
#endif
  return 0;
}

} // namespace caps::fused
