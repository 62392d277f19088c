#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace caps {

/// Decoded images in one file under $XDG_CACHE_HOME/caps or ~/.cache/caps.
/// Threads and processes may share it: every slot has a checksum, so a partial
/// write is a cache miss. If the file cannot be written, every read misses.
class image_cache {
public:
  /// @param name the file name
  /// @param content identifies the source files; a stale cache is replaced
  /// @param bytes the size of a slot; the last slot may have any size
  image_cache(const std::string& name, uint64_t content, size_t bytes);

  ~image_cache();

  image_cache(const image_cache&) = delete;
  image_cache& operator=(const image_cache&) = delete;

  /// Fills `out` from a slot; returns false on a miss.
  bool read(int64_t slot, std::span<std::byte> out) const;

  void write(int64_t slot, std::span<const std::byte> data) const;

private:
  int64_t offset_of(int64_t slot) const;

  int file_ = -1;
  size_t bytes_;
};

} // namespace caps
