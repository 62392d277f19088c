// Checksums and hashes, which detect changed or corrupt data.

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// Bytes per checksum: small enough to locate corruption, large enough for
/// negligible overhead.
inline constexpr size_t checksum_block_bytes = 65536;

/// XXH3, 64 bits.
uint64_t checksum(std::span<const std::byte> bytes);

/// Computes a checksum for each block of a byte stream.
class block_checksums {
public:
  block_checksums();
  ~block_checksums();

  block_checksums(const block_checksums&) = delete;
  block_checksums& operator=(const block_checksums&) = delete;

  void update(std::span<const std::byte> bytes);

  /// Completes the final partial block. Do not call `update` afterward.
  void finish();

  /// The checksums of all blocks that are complete.
  const std::vector<uint64_t>& values() const noexcept { return values_; }

private:
  struct state;

  std::unique_ptr<state> state_;
  size_t filled_ = 0;
  std::vector<uint64_t> values_;
};

/// Length of a checksum as text: hexadecimal, lower case, leading zeros kept.
inline constexpr size_t checksum_digits = 16;

std::string checksum_text(uint64_t value);

/// Hashes contiguous ranges of numbers or characters, in order (XXH3).
/// Used for dataset fingerprints and cache names.
template <class... Ranges>
uint64_t hash_ranges(const Ranges&... ranges) {
  std::array parts{checksum(std::as_bytes(std::span{ranges}))...};
  return checksum(std::as_bytes(std::span{parts}));
}

} // namespace caps
