#pragma once

#include "runtime/cluster/transport/wire_link.hpp"

#include <caf/message.hpp>

#include <memory>
#include <mutex>
#include <utility>

namespace caps {

/// Intercepts the messages sent through a `connection_slot`. Calls are
/// serialized.
class send_filter {
public:
  virtual ~send_filter() = default;

  /// Whether to send the message now, if a link is connected.
  virtual bool passes(node_id from, node_id to, const caf::message& content)
    = 0;

  /// Called when the link is replaced.
  virtual void change() = 0;
};

/// Holds the current link to another process, which is replaced when that
/// process restarts. Thread-safe.
class connection_slot {
public:
  /// Returns null while disconnected. Messages sent then are dropped unless a
  /// filter buffers them.
  std::shared_ptr<wire_link> get() const {
    std::lock_guard lock{mutex_};
    return link_;
  }

  /// Replaces the link and returns the previous one.
  std::shared_ptr<wire_link> put(std::shared_ptr<wire_link> next) {
    std::lock_guard lock{mutex_};
    if (filter_)
      filter_->change();
    return std::exchange(link_, std::move(next));
  }

  /// Installs a filter for outgoing messages.
  void set_filter(std::shared_ptr<send_filter> filter) {
    std::lock_guard lock{mutex_};
    filter_ = std::move(filter);
  }

  /// Calls `f` with the link (or null) while holding the lock that filtered
  /// sends take.
  template <class F>
  void with_link(F f) {
    std::lock_guard lock{mutex_};
    f(link_.get());
  }

  /// Sends a message over the link, if there is one.
  void send(node_id from, node_id to, const caf::message& content) {
    std::unique_lock lock{mutex_};
    if (filter_) {
      if (filter_->passes(from, to, content) && link_)
        link_->send(from, to, content);
      return;
    }
    auto link = link_;
    lock.unlock();
    if (link)
      link->send(from, to, content);
  }

  /// Statistics accumulated over all successive links.
  const std::shared_ptr<link_meter>& meter() const noexcept { return meter_; }

private:
  mutable std::mutex mutex_;
  std::shared_ptr<wire_link> link_;
  std::shared_ptr<send_filter> filter_;
  std::shared_ptr<link_meter> meter_ = std::make_shared<link_meter>();
};

} // namespace caps
