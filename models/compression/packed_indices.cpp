// A compact encoding of the ascending indices of a sparse vector. Top-k
// messages use it. Each index is stored as its gap, the number of elements
// skipped before it, in a LEB128 varint.

#include "models/compression/packed_indices.hpp"

#include "messages/base/errors.hpp"
#include "models/compression/varint.hpp"
#include "models/kernels/vector_loop.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace caps {

namespace {

/// The longest varint of an index: five groups of 7 bits cover 32 bits.
constexpr int index_groups_max = 5;

/// Indices encoded by the scalar loop before the SIMD loop is retried.
constexpr std::ptrdiff_t scalar_index_batch = 32;

/// Maximum bytes that a SIMD store writes past the end.
constexpr int64_t simd_overrun_bytes = 16;

/// Returns an upper bound on the encoded size of `count` indices below `numel`.
/// Each index takes one byte, and one more for each power of 128 that its gap
/// reaches. The gaps sum to less than `numel`, so at most numel / 128^k of them
/// reach the k-th power.
int64_t packed_size_max(int64_t count, int64_t numel) {
  auto result = count;
  for (auto long_gaps = numel; long_gaps > 0;)
    result += long_gaps >>= varint_group_bits;
  return result;
}

/// Encoder state for the indices in [index, end), which are at least `next`.
struct index_writer {
  const int32_t* index;
  const int32_t* end;
  uint32_t next;
  uint8_t* to;

  void write_until(const int32_t* last) {
    for (; index != last; ++index) {
      auto current = static_cast<uint32_t>(*index);
      write_leb128(current - next, [this](uint8_t group) { *to++ = group; });
      next = current + 1;
    }
  }
};

#ifdef __x86_64__

constexpr std::ptrdiff_t gap_lanes = 8;

/// Builds a shuffle table indexed by lane mask. Each entry selects the low byte
/// of all eight 16-bit lanes and the high byte of the masked lanes.
constexpr auto make_byte_orders() {
  std::array<std::array<uint8_t, 2 * gap_lanes>, 1 << gap_lanes> result{};
  for (size_t mask = 0; mask < result.size(); ++mask)
    for (size_t lane = 0, n = 0; lane < gap_lanes; ++lane) {
      result[mask][n++] = static_cast<uint8_t>(2 * lane);
      if ((mask >> lane & 1) != 0)
        result[mask][n++] = static_cast<uint8_t>(2 * lane + 1);
    }
  return result;
}

alignas(16) constexpr auto byte_orders = make_byte_orders();

template <class Lanes>
const Lanes* lanes_at(const void* first) {
  return static_cast<const Lanes*>(first);
}

/// Encodes eight gaps of at most two bytes each and returns the end of the
/// output.
[[gnu::target("avx2,popcnt")]] uint8_t* write_lanes(__m256i gaps, uint8_t* to) {
  auto high = _mm256_srli_epi32(gaps, varint_group_bits);
  auto is_long = _mm256_cmpgt_epi32(high, _mm256_setzero_si256());
  // First byte: low 7 bits and continuation flag. Second byte: the next 7 bits.
  auto low = _mm256_and_si256(gaps, _mm256_set1_epi32(varint_continuation - 1));
  auto flag = _mm256_and_si256(is_long, _mm256_set1_epi32(varint_continuation));
  auto both
    = _mm256_or_si256(_mm256_or_si256(low, flag), _mm256_slli_epi32(high, 8));
  auto numbers = _mm_packus_epi32(_mm256_castsi256_si128(both),
                                  _mm256_extracti128_si256(both, 1));
  auto mask
    = static_cast<uint32_t>(_mm256_movemask_ps(_mm256_castsi256_ps(is_long)));
  auto order = _mm_load_si128(lanes_at<__m128i>(&byte_orders[mask]));
  _mm_storeu_si128(static_cast<__m128i*>(static_cast<void*>(to)),
                   _mm_shuffle_epi8(numbers, order));
  return to + gap_lanes + _mm_popcnt_u32(mask);
}

/// Returns the gaps before eight indices. Reads `index[-1]`.
[[gnu::target("avx2")]] __m256i gaps_at(const int32_t* index) {
  return _mm256_sub_epi32(
    _mm256_sub_epi32(_mm256_loadu_si256(lanes_at<__m256i>(index)),
                     _mm256_loadu_si256(lanes_at<__m256i>(index - 1))),
    _mm256_set1_epi32(1));
}

/// Whether all lanes are below 2^bit.
[[gnu::target("avx2")]] bool all_below(__m256i gaps, int bit) {
  return _mm256_testz_si256(gaps, _mm256_set1_epi32(-1 << bit)) != 0;
}

/// Encodes gaps with AVX2 until a gap needs more than two bytes.
[[gnu::target("avx2,popcnt")]] void write_short_gaps(index_writer& writer) {
  constexpr auto batch_size = 4 * gap_lanes;
  // The predecessor of the first index may be in an earlier batch.
  writer.write_until(writer.index + 1);
  for (; writer.end - writer.index >= batch_size; writer.index += batch_size) {
    auto a = gaps_at(writer.index), b = gaps_at(writer.index + gap_lanes);
    auto c = gaps_at(writer.index + 2 * gap_lanes),
         d = gaps_at(writer.index + 3 * gap_lanes);
    // The OR of 32 gaps shows whether all fit into one byte, or all into two.
    auto all = _mm256_or_si256(_mm256_or_si256(a, b), _mm256_or_si256(c, d));
    if (all_below(all, varint_group_bits)) {
      auto bytes = _mm256_packus_epi16(_mm256_packus_epi32(a, b),
                                       _mm256_packus_epi32(c, d));
      // AVX2 packs each 128-bit half separately.
      auto order = _mm256_setr_epi32(0, 4, 1, 5, 2, 6, 3, 7);
      _mm256_storeu_si256(static_cast<__m256i*>(static_cast<void*>(writer.to)),
                          _mm256_permutevar8x32_epi32(bytes, order));
      writer.to += batch_size;
    } else if (all_below(all, 2 * varint_group_bits)) {
      writer.to = write_lanes(a, writer.to);
      writer.to = write_lanes(b, writer.to);
      writer.to = write_lanes(c, writer.to);
      writer.to = write_lanes(d, writer.to);
    } else {
      break;
    }
  }
  writer.next = static_cast<uint32_t>(writer.index[-1]) + 1;
}

#endif

/// Reads the gaps and calls `f(index)` for every index.
template <class F>
void for_each_index(const at::Tensor& bytes, int64_t count, int64_t numel,
                    F f) {
  const uint8_t* byte = bytes.data_ptr<uint8_t>();
  auto end = byte + bytes.numel();
  int64_t next = 0;
  for (int64_t k = 0; k < count; ++k) {
    auto gap = read_leb128(byte, end, index_groups_max);
    if (!gap)
      throw error(fmt::format(
        "truncated or overlong varint at packed index {} of {}", k, count));
    next += static_cast<int64_t>(*gap);
    if (next >= numel)
      throw error(fmt::format(
        "packed index {} of {} is {}, out of range for a vector of {} elements",
        k, count, next, numel));
    f(static_cast<int32_t>(next));
    ++next;
  }
  if (byte != end)
    throw error(fmt::format("{} bytes follow the last of {} packed indices",
                            end - byte, count));
}

} // namespace

index_packer::index_packer(int64_t count, int64_t numel)
  : bytes_(at::empty({packed_size_max(count, numel) + simd_overrun_bytes},
                     at::kByte)),
    end_(bytes_.data_ptr<uint8_t>()) {}

void index_packer::add(std::span<const int32_t> indices) {
  index_writer writer{indices.data(), indices.data() + indices.size(), next_,
                      end_};
  while (writer.index != writer.end) {
#ifdef __x86_64__
    if (fused::best_instruction_set() != fused::instruction_set::base)
      write_short_gaps(writer);
#endif
    // Handle long gaps and the tail, then try the SIMD loop again.
    writer.write_until(
      writer.index + std::min(writer.end - writer.index, scalar_index_batch));
  }
  next_ = writer.next;
  end_ = writer.to;
}

at::Tensor index_packer::finish() const {
  return bytes_.narrow(0, 0, end_ - bytes_.data_ptr<uint8_t>());
}

at::Tensor pack_indices(std::span<const int32_t> indices) {
  auto numel = indices.empty() ? 0 : int64_t{indices.back()} + 1;
  index_packer all{std::ssize(indices), numel};
  all.add(indices);
  return all.finish();
}

std::vector<int32_t> unpack_indices(const at::Tensor& bytes, int64_t count,
                                    int64_t numel) {
  std::vector<int32_t> result;
  result.reserve(static_cast<size_t>(count));
  for_each_index(bytes, count, numel,
                 [&](int32_t index) { result.push_back(index); });
  return result;
}

void check_packed_indices(const at::Tensor& bytes, int64_t count,
                          int64_t numel) {
  for_each_index(bytes, count, numel, [](int32_t) {});
}

} // namespace caps
