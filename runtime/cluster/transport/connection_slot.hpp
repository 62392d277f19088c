#pragma once

#include "runtime/cluster/transport/wire_link.hpp"

#include <caf/message.hpp>

#include <memory>
#include <mutex>
#include <utility>

namespace caps {

/// Holds the current link to another process, which is replaced when that
/// process restarts. Thread-safe.
class connection_slot {
public:
  /// Returns null while disconnected. Messages sent then are dropped.
  std::shared_ptr<wire_link> get() const {
    std::lock_guard lock{mutex_};
    return link_;
  }

  /// Replaces the link and returns the previous one.
  std::shared_ptr<wire_link> put(std::shared_ptr<wire_link> next) {
    std::lock_guard lock{mutex_};
    return std::exchange(link_, std::move(next));
  }

  /// Sends a message over the link, if there is one.
  void send(node_id from, node_id to, const caf::message& content) {
    if (auto link = get())
      link->send(from, to, content);
  }

  /// Statistics accumulated over all successive links.
  const std::shared_ptr<link_meter>& meter() const noexcept { return meter_; }

private:
  mutable std::mutex mutex_;
  std::shared_ptr<wire_link> link_;
  std::shared_ptr<link_meter> meter_ = std::make_shared<link_meter>();
};

} // namespace caps
