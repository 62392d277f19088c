// Compresses a snapshot in a recording losslessly, as its difference from
// another snapshot.

#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace caps {

// Floating-point numbers of equal sign are ordered like their bit patterns, so
// subtracting the patterns of two close values gives a small integer with noise
// only in its low bytes. The differences are split into byte planes (all first
// bytes, then all second bytes, and so on) and compressed with zstd. Arbitrary
// bytes round-trip exactly.

/// Size in bytes of the words that are subtracted.
enum class word_size : uint8_t { four = 4, eight = 8 };

/// Compresses `bytes` as a delta from `base`.
/// @param base the same size as `bytes`, or empty for all zeros
std::string delta_encode(std::span<const std::byte> bytes,
                         std::span<const std::byte> base, word_size word);

/// Reverses `delta_encode`, given the same `base` and `word`.
/// @throws data_error if the input is malformed or expands to more than
///   `bytes_max`
std::string delta_decode(std::span<const std::byte> packed,
                         std::span<const std::byte> base, word_size word,
                         size_t bytes_max);

/// Estimates the size of the delta from `base` as a fraction of all bits, using
/// a sample of the words.
/// @param base the same size as `bytes`, or empty for all zeros
double distance(std::span<const std::byte> bytes,
                std::span<const std::byte> base, word_size word);

} // namespace caps
