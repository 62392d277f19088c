#pragma once

#include <cstdint>
#include <map>
#include <mutex>

namespace caps::test {

/// A vector-clock race detector for device streams. Reports conflicting
/// accesses without a happens-before relation, regardless of their actual
/// order. Thread-safe.
class stream_order {
public:
  /// A vector clock: the operation count of each stream.
  using progress = std::map<int64_t, uint64_t>;

  /// Records a read or write of an allocation.
  /// @throws error if it races with an access from another stream
  void read(int64_t stream, uint64_t memory);
  void write(int64_t stream, uint64_t memory);

  /// Records an event: returns the operations that precede this point in
  /// `stream`.
  progress point(int64_t stream);

  /// Orders later operations of `stream` after `point`.
  void wait(int64_t stream, const progress& point);

  /// Records that the host has synchronized with `stream`.
  void finish(int64_t stream);

private:
  struct use {
    progress written;
    progress read;
  };

  void check(int64_t stream, uint64_t memory, const progress& before) const;

  std::mutex mutex_;
  /// The vector clock of each stream.
  std::map<int64_t, progress> known_;
  /// The vector clock of the host.
  progress done_;
  std::map<uint64_t, use> uses_;
};

} // namespace caps::test
