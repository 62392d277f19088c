#pragma once

#include "runtime/cluster/pki/revocation_list.hpp"
#include "runtime/cluster/transport/letterbox.hpp"
#include "runtime/os/heartbeat.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace caps {

/// The control connection between the head and a host, carrying JSON messages
/// and heartbeats. Not thread-safe; call `take` at least once per second.
class control_session {
public:
  explicit control_session(std::unique_ptr<byte_stream> stream);

  /// Replaces the detector that determines the heartbeat timeout.
  void set_failure_detector(failure_detector limit) {
    detector_ = std::move(limit);
  }

  /// For the head: sends every version of `list` to the host, and makes `take`
  /// fail once the host's certificate is on it.
  void watch_revocations(revocation_list list, std::shared_ptr<X509> host);

  int handle() const noexcept { return channel_.handle(); }

  void send(const nlohmann::json& message) { channel_.post(message); }

  /// False while the session is waiting for a new connection.
  bool connected() const noexcept { return channel_.connected(); }

  /// Ends the session, so that the peer does not wait for its own timeout.
  void close() noexcept;

  /// Sends buffered messages; returns whether the buffer is now empty.
  bool flush() { return channel_.flush(); }

  /// Time since the last message from the peer.
  std::chrono::nanoseconds silent_for() const noexcept { return silent_; }

  /// Returns the next message other than a heartbeat, without blocking.
  /// @throws error if the peer has disconnected or timed out
  std::optional<nlohmann::json> take();

private:
  using clock = std::chrono::steady_clock;

  struct revocation_watch {
    revocation_list list;
    std::shared_ptr<X509> host;
    std::string last_sent;
  };

  void poll_revocations();

  letterbox channel_;
  std::optional<revocation_watch> revocations_;
  clock::time_point last_poll_ = clock::now();
  clock::time_point last_beat_{};
  failure_detector detector_{heartbeat::limit};
  /// Time since the last message, excluding time that this process was
  /// suspended.
  clock::duration silent_{0};
};

} // namespace caps
