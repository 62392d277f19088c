// The inner loop of top-k selection (selection.hpp), with AVX2 and AVX-512
// variants. It copies the elements whose magnitude lies in a range, with their
// indices, and stops once it has more than `max_count`.

#include "models/compression/magnitude_filter.hpp"

#include "models/kernels/vector_loop.hpp"

#include <array>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace caps {

namespace {

/// Inputs, outputs and progress of a filter pass.
template <class T>
struct filter_state {
  const int32_t* indices;
  const T* values;
  int64_t n;
  key_range<magnitude_key_of<T>> keys;
  size_t max_count;
  int32_t* picked_indices;
  T* picked_values;
  int64_t next = 0;
  size_t count = 0;
};

/// Filters the remaining elements without data-dependent branches.
template <class T>
void filter_scalar(filter_state<T>& pass) {
  for (; pass.next < pass.n && pass.count <= pass.max_count; ++pass.next) {
    auto value = pass.values[pass.next];
    auto key = magnitude_key(value);
    // Always store, but advance only on a match. The next element overwrites a
    // mismatch.
    pass.picked_indices[pass.count] = pass.indices != nullptr
                                        ? pass.indices[pass.next]
                                        : static_cast<int32_t>(pass.next);
    pass.picked_values[pass.count] = value;
    pass.count += key >= pass.keys.low && key <= pass.keys.high ? 1 : 0;
  }
}

#ifdef __x86_64__

constexpr int64_t lanes = 8;
constexpr int64_t wide_lanes = 16;
static_assert(wide_lanes <= filter_padding);

/// Positions of the set bits of a lane mask; remaining entries are unused.
using lane_row = std::array<int32_t, lanes>;

constexpr std::array<lane_row, 1 << lanes> make_lane_rows() {
  std::array<lane_row, 1 << lanes> result{};
  for (size_t mask = 0; mask < result.size(); ++mask)
    for (int32_t lane = 0, n = 0; lane < lanes; ++lane)
      if ((mask >> lane & 1) != 0)
        result[mask][static_cast<size_t>(n++)] = lane;
  return result;
}

alignas(32) constexpr auto lane_rows = make_lane_rows();

/// Casts a pointer for SIMD loads and stores.
const __m256i* lanes_at(const void* first) {
  return static_cast<const __m256i*>(first);
}
__m256i* lanes_at(void* first) {
  return static_cast<__m256i*>(first);
}

/// Filters eight elements at a time by permuting the matches to the front of a
/// register. Computing a block's masks before any store measured 10% faster.
template <bool HasIndices>
[[gnu::target("avx2,popcnt")]] filter_state<float>
filter_avx2(filter_state<float> pass) {
  auto magnitude = _mm256_set1_epi32(0x7fff'ffff);
  // Bias by INT32_MIN, so that one signed comparison checks both bounds.
  constexpr auto least = uint32_t{1} << 31;
  auto low = _mm256_set1_epi32(static_cast<int32_t>(pass.keys.low + least));
  auto end = _mm256_set1_epi32(
    static_cast<int32_t>(pass.keys.high - pass.keys.low + 1 + least));
  auto place = _mm256_setzero_si256();
  // Copy to locals: the compiler must assume that stores alias `pass`.
  auto [indices, values, n, keys, max_count, to_indices, to_values, next, count]
    = pass;
  std::array<uint32_t, 4> masks;
  constexpr auto block = static_cast<int64_t>(masks.size()) * lanes;
  while (next + block <= n && count <= max_count) {
    read_ahead(values, next, next + block);
    if constexpr (HasIndices)
      read_ahead(indices, next, next + block);
    // Compute one bit per element: whether its magnitude is in the range.
    auto from = values + next;
    for (auto& mask : masks) {
      auto key
        = _mm256_and_si256(_mm256_loadu_si256(lanes_at(from)), magnitude);
      auto inside = _mm256_cmpgt_epi32(end, _mm256_sub_epi32(key, low));
      mask = static_cast<uint32_t>(
        _mm256_movemask_ps(_mm256_castsi256_ps(inside)));
      from += lanes;
    }
    // Store all eight lanes, matches first, and advance by the number of
    // matches.
    for (size_t i = 0; i < masks.size() && count <= max_count;
         ++i, next += lanes) {
      auto order = _mm256_loadu_si256(lanes_at(lane_rows[masks[i]].data()));
      auto value = _mm256_loadu_si256(lanes_at(values + next));
      auto index = HasIndices
                     ? _mm256_permutevar8x32_epi32(
                         _mm256_loadu_si256(lanes_at(indices + next)), order)
                     : _mm256_add_epi32(place, order);
      _mm256_storeu_si256(lanes_at(to_indices + count), index);
      _mm256_storeu_si256(lanes_at(to_values + count),
                          _mm256_permutevar8x32_epi32(value, order));
      count += static_cast<size_t>(_mm_popcnt_u32(masks[i]));
      place = _mm256_add_epi32(place, _mm256_set1_epi32(lanes));
    }
  }
  pass.next = next;
  pass.count = count;
  return pass;
}

/// Filters sixteen elements at a time with the compress instruction.
[[gnu::target("avx512f,popcnt")]] filter_state<float>
filter_avx512(filter_state<float> pass) {
  auto magnitude = _mm512_set1_epi32(0x7fff'ffff);
  auto low = _mm512_set1_epi32(static_cast<int32_t>(pass.keys.low));
  auto width
    = _mm512_set1_epi32(static_cast<int32_t>(pass.keys.high - pass.keys.low));
  auto places
    = _mm512_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
  for (; pass.next + wide_lanes <= pass.n && pass.count <= pass.max_count;
       pass.next += wide_lanes) {
    read_ahead(pass.values, pass.next, pass.next + wide_lanes);
    auto value = _mm512_loadu_si512(pass.values + pass.next);
    auto key = _mm512_and_si512(value, magnitude);
    // Keys below `low` wrap around, so one unsigned comparison checks both
    // bounds.
    auto mask = _mm512_cmple_epu32_mask(_mm512_sub_epi32(key, low), width);
    auto index = pass.indices != nullptr
                   ? _mm512_loadu_si512(pass.indices + pass.next)
                   : places;
    _mm512_storeu_si512(pass.picked_indices + pass.count,
                        _mm512_maskz_compress_epi32(mask, index));
    _mm512_storeu_si512(pass.picked_values + pass.count,
                        _mm512_maskz_compress_epi32(mask, value));
    pass.count += static_cast<size_t>(_mm_popcnt_u32(mask));
    places = _mm512_add_epi32(places, _mm512_set1_epi32(wide_lanes));
  }
  return pass;
}

#endif

} // namespace

size_t filter_by_magnitude(const int32_t* indices, const float* values,
                           int64_t n, key_range<uint32_t> keys,
                           size_t max_count, int32_t* picked_indices,
                           float* picked_values) {
  filter_state<float> pass{indices,        values,       n, keys, max_count,
                           picked_indices, picked_values};
#ifdef __x86_64__
  switch (fused::best_instruction_set()) {
    case fused::instruction_set::avx512:
      pass = filter_avx512(pass);
      break;
    case fused::instruction_set::avx2:
      pass = indices != nullptr ? filter_avx2<true>(pass)
                                : filter_avx2<false>(pass);
      break;
    case fused::instruction_set::base:
      break;
  }
#endif
  // Finish the elements that the SIMD loop has left.
  filter_scalar(pass);
  return pass.count;
}

size_t filter_by_magnitude(const int32_t* indices, const double* values,
                           int64_t n, key_range<uint64_t> keys,
                           size_t max_count, int32_t* picked_indices,
                           double* picked_values) {
  filter_state<double> pass{indices,        values,       n, keys, max_count,
                            picked_indices, picked_values};
  filter_scalar(pass);
  return pass.count;
}

} // namespace caps
