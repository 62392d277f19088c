#pragma once

#include "messages/run_control.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

namespace caps {

/// A log-scale latency histogram of fixed size (about 1 KB), with a resolution
/// of about 9% up to one hour.
class latency_histogram {
public:
  /// @param nanoseconds negative values count as 0
  void add(int64_t nanoseconds) noexcept;

  /// Returns the quantile, in seconds, for a fraction in [0, 1]; `nullopt` if
  /// the histogram is empty.
  std::optional<double> quantile(double share) const;

private:
  static constexpr int steps_per_octave = 8;
  static constexpr int octaves = 42;

  static size_t place_of(uint64_t nanoseconds) noexcept;

  std::array<uint32_t, steps_per_octave * octaves> counts_{};
  uint64_t total_ = 0;
};

/// Collects traffic and latency statistics for each node-to-node edge between
/// processes. The links of a process's data plane feed it with measurements of
/// the real network. Control messages are not counted. Thread-safe.
class link_meter {
public:
  /// Records that a message was queued.
  void take(node_id from, node_id to);

  /// Records the start of a transmission; `bytes` excludes deduplicated
  /// payloads, and `retransmissions` is the link's total so far.
  void begin(node_id from, node_id to, size_t bytes, uint64_t retransmissions);

  /// Records that a message left the queue, either sent or discarded.
  void leave(node_id from, node_id to);

  /// Records a received message and its latency since it was queued.
  void receive(node_id from, node_id to, int64_t nanoseconds);

  /// Records bytes of tensors as they arrive, even in the middle of a message.
  /// Unlike the other statistics, this includes messages to and from the head.
  void receive_payload(size_t bytes) noexcept { payload_bytes_ += bytes; }

  uint64_t payload_bytes() const noexcept { return payload_bytes_; }

  /// Appends the cumulative statistics to `result`.
  void add_to(link_report& result) const;

private:
  using edge = std::pair<node_id, node_id>;

  std::atomic<uint64_t> payload_bytes_ = 0;
  mutable std::mutex mutex_;
  std::map<edge, sent_on_edge> sent_;
  std::map<edge, latency_histogram> latency_;
};

} // namespace caps
