#pragma once

#include <cstddef>
#include <cstdint>

namespace caps {

/// Prefetches the memory two pages ahead of the elements [first, end) of `x`,
/// because hardware prefetchers stop at page boundaries. Measured to save 10 to
/// 20% in compute-heavy passes. Prefetching past the end is harmless.
template <class T>
void read_ahead(const T* x, int64_t first, int64_t end) {
  constexpr ptrdiff_t line_bytes = 64;
  constexpr ptrdiff_t distance_bytes = 8192;
  auto last = reinterpret_cast<const char*>(x + end) + distance_bytes;
  for (auto line = reinterpret_cast<const char*>(x + first) + distance_bytes;
       line < last; line += line_bytes)
    __builtin_prefetch(line);
}

} // namespace caps
