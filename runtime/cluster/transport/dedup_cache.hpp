#pragma once

#include "messages/fwd.hpp"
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
  none,
  /// The bytes follow and replace the cache entry for their key.
  keep,
  /// The bytes are omitted; the receiver uses the cache entry.
  kept,
};

/// The sending node and the payload's index within its message.
using dedup_key = std::pair<node_id, size_t>;

/// Tracks the receiver's cache on the sending side. Holds only weak references,
/// and enables caching for a key only after a payload has been repeated.
class dedup_cache {
public:
  /// Returns how to send a payload. Call once per payload, in transmission
  /// order.
  payload_reuse next(dedup_key place, const payload_segment& segment) {
    auto& last = last_[place];
    auto is_same
      = last.storage.lock() == segment.storage && last.bytes == segment.bytes;
    if (is_same && last.is_cached)
      return payload_reuse::kept;
    last = {segment.storage, segment.bytes, is_same || last.is_cached};
    return last.is_cached ? payload_reuse::keep : payload_reuse::none;
  }

private:
  struct sent {
    std::weak_ptr<const payload_storage> storage;
    size_t bytes = 0;
    bool is_cached = false;
  };

  std::map<dedup_key, sent> last_;
};

} // namespace caps
