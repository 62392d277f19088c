// Compresses a recorded snapshot, such as a node's weights, losslessly as its
// difference from another one, the base. An empty base counts as zeros. The
// recording's writer selects the base by `distance`, which estimates the
// compressed size.

#include "runtime/recording/format/delta_codec.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <memory>
#include <new>
#include <utility>

namespace caps {

namespace {

/// The low bytes are noise, so higher levels gain nothing.
constexpr int zstd_level = 1;

/// The size of the buffers through which data streams to and from zstd. It is
/// small enough for the L1 cache.
constexpr size_t piece_bytes = 16384;

/// Sampling stride of `distance`.
constexpr size_t words_per_sample = 16;

template <class Word>
constexpr Word sign_bit = Word{1} << (8 * sizeof(Word) - 1);

/// All ones if the sign bit is set, and otherwise 0. Unlike a branch, it is
/// cheap for random signs.
template <class Word>
constexpr Word sign_mask(Word bits) {
  return Word{0} - (bits >> (8 * sizeof(Word) - 1));
}

/// Maps a floating-point bit pattern to an unsigned integer with the same
/// ordering.
template <class Word>
constexpr Word ordered(Word bits) {
  return bits ^ (sign_mask(bits) | sign_bit<Word>);
}

/// The inverse of `ordered`.
template <class Word>
constexpr Word unordered(Word rank) {
  return rank ^ (~sign_mask(rank) | sign_bit<Word>);
}

/// Maps small differences of either sign to small unsigned integers.
template <class Word>
constexpr Word zigzag_encode(Word difference) {
  return (difference << 1) ^ sign_mask(difference);
}

template <class Word>
constexpr Word zigzag_decode(Word code) {
  auto sign = (code & 1) != 0 ? ~Word{0} : Word{0};
  return (code >> 1) ^ sign;
}

template <class Word>
Word word_at(std::span<const std::byte> bytes, size_t i) {
  Word result = 0;
  if (!bytes.empty())
    std::memcpy(&result, bytes.data() + i * sizeof(Word), sizeof(Word));
  return result;
}

template <class Word>
Word difference_at(std::span<const std::byte> bytes,
                   std::span<const std::byte> base, size_t i) {
  return zigzag_encode<Word>(ordered(word_at<Word>(bytes, i))
                             - ordered(word_at<Word>(base, i)));
}

/// Compresses a known number of bytes, piece by piece, into one zstd frame.
class frame_writer {
public:
  explicit frame_writer(size_t size) {
    if (!context_)
      throw std::bad_alloc{};
    checked(ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel,
                                   zstd_level));
    checked(ZSTD_CCtx_setPledgedSrcSize(context_.get(), size));
    frame_.reserve(ZSTD_compressBound(size));
  }

  void append(std::span<const std::byte> piece) {
    ZSTD_inBuffer input{piece.data(), piece.size(), 0};
    while (input.pos < input.size)
      compress(input, ZSTD_e_continue);
  }

  std::string finish() {
    ZSTD_inBuffer nothing{};
    for (size_t pending = 1; pending > 0;)
      pending = compress(nothing, ZSTD_e_end);
    return std::move(frame_);
  }

private:
  static size_t checked(size_t code) {
    if (ZSTD_isError(code) != 0)
      throw error(fmt::format("zstd cannot compress a snapshot: {}",
                              ZSTD_getErrorName(code)));
    return code;
  }

  /// Returns 0 if zstd has no output left.
  size_t compress(ZSTD_inBuffer& input, ZSTD_EndDirective directive) {
    std::array<char, piece_bytes> piece;
    ZSTD_outBuffer output{piece.data(), piece.size(), 0};
    auto pending = checked(
      ZSTD_compressStream2(context_.get(), &output, &input, directive));
    frame_.append(piece.data(), output.pos);
    return pending;
  }

  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{
    ZSTD_createCCtx(), ZSTD_freeCCtx};
  std::string frame_;
};

/// Appends the differences as byte planes, least significant first. A trailing
/// partial word is copied unchanged. Reading the input once per plane is
/// cheaper than faulting in a buffer for all of them.
template <class Word>
void append_planes(std::span<const std::byte> bytes,
                   std::span<const std::byte> base, frame_writer& frame) {
  auto words = bytes.size() / sizeof(Word);
  // The replicas of a synchronous run are equal, so their planes are all zeros.
  auto is_unchanged
    = !base.empty() && std::memcmp(bytes.data(), base.data(), base.size()) == 0;
  std::array<std::byte, piece_bytes> piece{};
  for (unsigned shift = 0; shift < 8 * sizeof(Word); shift += 8)
    for (size_t first = 0; first < words; first += piece.size()) {
      auto count = std::min(piece.size(), words - first);
      if (!is_unchanged)
        for (size_t i = 0; i < count; ++i)
          piece[i] = static_cast<std::byte>(
            difference_at<Word>(bytes, base, first + i) >> shift);
      frame.append({piece.data(), count});
    }
  frame.append(bytes.subspan(words * sizeof(Word)));
}

/// Reverses `append_planes`, and returns the original bytes.
template <class Word>
std::string from_planes(const std::string& planes,
                        std::span<const std::byte> base) {
  auto words = planes.size() / sizeof(Word);
  // Starting from a copy keeps a trailing partial word, which was not encoded.
  std::string result = planes;
  for (size_t i = 0; i < words; ++i) {
    Word word = 0;
    for (size_t k = 0; k < sizeof(Word); ++k)
      word
        |= static_cast<Word>(static_cast<unsigned char>(planes[k * words + i]))
           << (8 * k);
    word
      = unordered<Word>(ordered(word_at<Word>(base, i)) + zigzag_decode(word));
    std::memcpy(result.data() + i * sizeof(Word), &word, sizeof(Word));
  }
  return result;
}

template <class Word>
double word_distance(std::span<const std::byte> bytes,
                     std::span<const std::byte> base) {
  auto words = bytes.size() / sizeof(Word);
  size_t bits = 0, samples = 0;
  for (size_t i = 0; i < words; i += words_per_sample, ++samples)
    bits += static_cast<size_t>(
      std::bit_width(difference_at<Word>(bytes, base, i)));
  return samples == 0 ? 0
                      : static_cast<double>(bits)
                          / static_cast<double>(8 * sizeof(Word) * samples);
}

} // namespace

std::string delta_encode(std::span<const std::byte> bytes,
                         std::span<const std::byte> base, word_size word) {
  frame_writer frame{bytes.size()};
  if (word == word_size::four)
    append_planes<uint32_t>(bytes, base, frame);
  else
    append_planes<uint64_t>(bytes, base, frame);
  return frame.finish();
}

std::string delta_decode(std::span<const std::byte> packed,
                         std::span<const std::byte> base, word_size word,
                         size_t bytes_max) {
  // The frame comes from an untrusted file, so check its size before allocating
  // that much memory.
  auto size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size == ZSTD_CONTENTSIZE_ERROR || size == ZSTD_CONTENTSIZE_UNKNOWN)
    throw data_error("not a zstd frame with a known content size");
  if (size > bytes_max)
    throw data_error(
      fmt::format("decompressed size of {} bytes exceeds the limit of {}", size,
                  bytes_max));
  if (!base.empty() && base.size() != size)
    throw data_error(
      fmt::format("decompressed size is {} bytes, but the delta base has {}",
                  size, base.size()));
  std::string planes(static_cast<size_t>(size), '\0');
  auto got = ZSTD_decompress(planes.data(), planes.size(), packed.data(),
                             packed.size());
  if (ZSTD_isError(got) != 0)
    throw data_error(
      fmt::format("zstd decompression failed: {}", ZSTD_getErrorName(got)));
  if (got != planes.size())
    throw data_error(fmt::format("decompressed size is {} bytes, expected {}",
                                 got, planes.size()));
  return word == word_size::four ? from_planes<uint32_t>(planes, base)
                                 : from_planes<uint64_t>(planes, base);
}

double distance(std::span<const std::byte> bytes,
                std::span<const std::byte> base, word_size word) {
  return word == word_size::four ? word_distance<uint32_t>(bytes, base)
                                 : word_distance<uint64_t>(bytes, base);
}

} // namespace caps
