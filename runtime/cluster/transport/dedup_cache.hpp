#pragma once

#include "messages/node_id.hpp"
#include "messages/out_of_band_payloads.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace caps {

// Deduplicates payloads on a link. A node often sends the same tensor to
// several neighbors or workers on another host. The receiver caches the bytes,
// and later messages refer to them.

/// How a payload uses the receiver's cache. Part of the wire format.
enum class payload_reuse : uint32_t {
  /// The bytes follow, and the receiver does not cache them.
  none,
  /// The bytes follow and replace the cache entry for their key.
  keep,
  /// The bytes are omitted; the receiver uses the cache entry.
  kept,
};

/// The sending node and the payload's index within its message.
using dedup_key = std::pair<node_id, size_t>;

/// Bounds the receiver's cache to 64 parameter vectors for each sending node.
/// Both ends of a link keep the same account.
class dedup_budget {
public:
  explicit dedup_budget(size_t vector_bytes) : bytes_max_(64 * vector_bytes) {}

  /// Accounts for a new payload at `place`; returns false if it does not fit.
  bool admit(dedup_key place, size_t bytes) {
    constexpr size_t entry_overhead = 256;
    auto& own = by_place_[place];
    auto& total = by_node_[place.first];
    auto needed = bytes + entry_overhead;
    if (total - own + needed > bytes_max_)
      return false;
    total = total - own + needed;
    own = needed;
    return true;
  }

private:
  size_t bytes_max_;
  std::map<dedup_key, size_t> by_place_;
  std::map<node_id, size_t> by_node_;
};

/// Tracks the receiver's cache on the sending side. Holds only weak references,
/// and enables caching for a key only after a payload has been repeated.
class dedup_cache {
public:
  explicit dedup_cache(dedup_budget budget) : budget_(std::move(budget)) {}

  /// Returns how to send a payload. Call once per payload, in transmission
  /// order.
  payload_reuse next(dedup_key place, const payload_segment& segment) {
    auto& last = last_[place];
    auto is_same
      = last.storage.lock() == segment.storage && last.bytes == segment.bytes;
    if (is_same && last.is_cached)
      return payload_reuse::kept;
    auto caches = is_same || last.is_cached;
    if (caches && !budget_.admit(place, segment.bytes))
      return payload_reuse::none;
    last = {segment.storage, segment.bytes, caches};
    return last.is_cached ? payload_reuse::keep : payload_reuse::none;
  }

private:
  struct sent {
    std::weak_ptr<const payload_storage> storage;
    size_t bytes = 0;
    bool is_cached = false;
  };

  dedup_budget budget_;
  std::map<dedup_key, sent> last_;
};

} // namespace caps
