#pragma once

#include "messages/base/checksums.hpp"

#include <array>
#include <cstdint>
#include <span>

namespace caps {

/// Hashes contiguous ranges of numbers or characters, in order (XXH3).
/// Used for dataset fingerprints and cache names.
template <class... Ranges>
uint64_t hash_ranges(const Ranges&... ranges) {
  std::array parts{checksum(std::as_bytes(std::span{ranges}))...};
  return checksum(std::as_bytes(std::span{parts}));
}

} // namespace caps
