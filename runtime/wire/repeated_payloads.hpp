#pragma once

#include "messages/fwd.hpp"
#include "messages/payloads_apart.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace caps {

// A node often sends one payload to several nodes of another host: its
// parameters to its neighbours, or a server's to its workers. The bytes cross
// the link once. The other end keeps them, and later messages refer to them.

/// What becomes of the bytes of a payload. Part of the wire format.
enum class payload_reuse : uint16_t {
  none,
  /// They follow, and are kept instead of the last ones of their place.
  keep,
  /// They do not follow: they are those that were kept.
  kept,
};

/// Who sends a payload, and which one of its message it is.
using payload_place = std::pair<node_id, size_t>;

/// At the sending end of a link: knows what the other end keeps. Keeps no
/// payload alive, nor has the other end do so for a node that has never
/// repeated one.
class repeated_payloads {
public:
  /// To be asked once for each payload, in the order in which they leave.
  payload_reuse next(payload_place place, const payload_segment& x) {
    auto& last = last_[place];
    auto is_same = last.storage.lock() == x.storage && last.bytes == x.bytes;
    if (is_same && last.is_kept)
      return payload_reuse::kept;
    last = {x.storage, x.bytes, is_same || last.is_kept};
    return last.is_kept ? payload_reuse::keep : payload_reuse::none;
  }

private:
  struct sent {
    std::weak_ptr<const payload_storage> storage;
    size_t bytes = 0;
    bool is_kept = false;
  };

  std::map<payload_place, sent> last_;
};

} // namespace caps
