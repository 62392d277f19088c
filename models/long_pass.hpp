#pragma once

#include "models/vector_loop.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#ifdef __x86_64__
#include <immintrin.h>
#endif

/// Passes over vectors that are too long for the caches. A processor reads a
/// line of memory before it writes to it, and looks ahead within a page only.
/// So results are written past the caches unless they replace what was read,
/// and two pages of each vector are gone through side by side: an average of
/// three vectors was measured to take three quarters of the time.
namespace caps::fused {

/// Whether results in `range` of a vector of `numel` elements have left the
/// caches before they are read again: the vector is large, and the range more
/// than a block, over which a rule may go several times.
template <class T>
constexpr bool is_long(int64_t numel, element_range range) {
  constexpr int64_t bytes_min = int64_t{16} << 20;
  return numel * static_cast<int64_t>(sizeof(T)) >= bytes_min
         && range.numel > 4 * fused_block_numel;
}

#ifdef __x86_64__

/// Elements of a page, and pages that are gone through side by side.
constexpr int64_t page_numel = 1024;
constexpr int64_t pages_at_once = 2;

/// Elements whose results are gathered and written together: whole lines. With
/// half as many, rules with three outputs were measured to take twice as long
/// (AMD EPYC) where all vectors begin at the same place of a page.
constexpr int64_t gathered_numel = 128;
constexpr int64_t line_bytes = 64;

/// Writes one line past the caches. Both start at one.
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

/// A pass over long vectors.
template <class T, size_t Outs, size_t Ins, class MakeBody>
class long_pass {
public:
  /// @param make_body `make_body(out, in)` is a function of i that writes
  ///        element i of the outputs, all of which start at a line
  long_pass(const std::array<T*, Outs>& out,
            const std::array<const T*, Ins>& in, MakeBody make_body)
    : out_(out), in_(in), make_body_(make_body) {
    std::ranges::transform(out, past_caches_.begin(), [&](const T* x) {
      return std::ranges::find(in, x) == in.end();
    });
  }

  /// Goes over the elements from 0 to `numel`, which is a multiple of
  /// `page_numel * pages_at_once`.
  template <instruction_set set>
  void run(int64_t numel) const {
    for (int64_t first = 0; first < numel; first += page_numel * pages_at_once)
      for (int64_t i = 0; i < page_numel; i += gathered_numel)
        for (int64_t page = 0; page < pages_at_once; ++page)
          run_some<set>(first + page * page_numel + i);
    _mm_sfence(); // other threads see it before what is written from here on
  }

private:
  template <instruction_set set>
  void run_some(int64_t first) const {
    alignas(line_bytes) std::array<std::array<T, gathered_numel>, Outs> results;
    auto out = out_;
    auto in = in_;
    for (size_t k = 0; k < Outs; ++k)
      out[k] = past_caches_[k] ? results[k].data() : out_[k] + first;
    for (auto& x : in)
      x += first;
    auto body = make_body_(out, in);
    CAPS_INDEPENDENT_ITERATIONS
    for (int64_t i = 0; i < gathered_numel; ++i)
      body(i);
    constexpr auto line_numel = line_bytes / static_cast<int64_t>(sizeof(T));
    for (size_t k = 0; k < Outs; ++k)
      for (int64_t i = 0; past_caches_[k] && i < gathered_numel;
           i += line_numel)
        write_line<set>(results[k].data() + i, out_[k] + first + i);
  }

  std::array<T*, Outs> out_;
  std::array<const T*, Ins> in_;
  MakeBody make_body_;
  /// Which outputs are none of the inputs.
  std::array<bool, Outs> past_caches_{};
};

#endif

/// Goes over the first of `numel` elements as `long_pass` does, if this machine
/// can and the outputs start at a line. Returns how many these are.
template <class T, size_t Outs, size_t Ins, class MakeBody>
int64_t run_long_pass([[maybe_unused]] int64_t numel,
                      [[maybe_unused]] const std::array<T*, Outs>& out,
                      [[maybe_unused]] const std::array<const T*, Ins>& in,
                      [[maybe_unused]] MakeBody make_body) {
#ifdef __x86_64__
  auto at_line = [](const T* x) {
    return reinterpret_cast<uintptr_t>(x) % line_bytes == 0;
  };
  auto set = best_instruction_set();
  if (set != instruction_set::base && std::ranges::all_of(out, at_line)) {
    numel -= numel % (page_numel * pages_at_once);
    long_pass pass{out, in, make_body};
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
