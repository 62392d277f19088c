// A session: a byte stream between hosts that survives the loss of its TCP
// connection.

#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/socket.hpp"
#include "runtime/cluster/transport/tls_context.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

namespace caps {

/// Determines when a session that has lost its connection ends.
enum class session_expiry : uint8_t {
  /// After 5 s, or after 0.5 s if the peer appears to have exited: its end of
  /// the connection, or its listening port, was closed.
  timeout,
  /// Only when the application at either end closes it or, without a relay, the
  /// peer rejects it. For peers that a failure detector monitors.
  never,
};

/// How a dialing end of a session obtains a new connection.
struct resume_target {
  /// The listener, by numeric address.
  endpoint address;
  tls_context tls;
  /// Throws `error` unless the listener is the session's peer.
  std::function<void(SSL*)> authenticate;
  nlohmann::json request;
};

/// A second, reliable route to the peer, through a third process. The functions
/// are called on the session's thread and must not block.
struct relay_route {
  /// Passes bytes, in order, to the peer's `session_handle::receive_relayed`.
  std::function<void(std::string bytes)> send;
  /// Called with the first direct connection, when the direct route is found to
  /// be cut, and when the session has returned to it. `peer_connections` passes
  /// each report on to the head.
  std::function<void(bool is_cut)> report;
  /// Both ends dial, because either may be behind a firewall. If both succeed,
  /// they keep the connection of the one end that sets this.
  bool dials_first = false;
};

inline constexpr std::chrono::nanoseconds default_stall_timeout
  = std::chrono::seconds{1};

struct session_settings {
  /// Host name of the peer, for log messages.
  std::string peer;
  session_expiry expiry = session_expiry::timeout;
  /// Unset at an end that only accepts connections.
  std::optional<resume_target> target{};
  /// The peer's IP address when the session began; set at the accepting end.
  std::string address{};
  /// Set at both ends, together with `target`, or at neither.
  std::optional<relay_route> relay{};
  /// Silence after which the session tries another connection, and the relay.
  std::chrono::nanoseconds stall_timeout = default_stall_timeout;
};

class session_driver;

/// Passes connections and relayed bytes to a session without keeping it alive.
/// Thread-safe.
class session_handle {
public:
  explicit session_handle(std::weak_ptr<session_driver> driver = {})
    : driver_(std::move(driver)) {}

  bool ended() const;

  /// Whether the session has a direct connection.
  bool connected() const;

  /// Continues the session on an authenticated TCP connection, which replaces
  /// the current one.
  void attach(std::unique_ptr<byte_stream> connection) const;

  /// Accepts bytes that the peer sent through a third process with
  /// `relay_route::send`.
  void receive_relayed(std::string bytes) const;

private:
  std::weak_ptr<session_driver> driver_;
};

/// A byte stream between hosts that survives the loss of its TCP connection
/// (see `session_protocol`). `dial` and `tls_listener` create its two ends. The
/// dialing end reconnects when the connection fails or is silent for a second.
///
/// A session with a `relay_route` begins on the relay, and uses it whenever it
/// has no working connection (see `route_selector`). Its owner creates each
/// end.
///
/// `handle()` is a Unix socket that carries the plaintext and never changes, so
/// any code that works on a socket can run over a session. A thread copies
/// between that socket and the current connection.
class session_stream final : public byte_stream {
public:
  /// Creates a session that waits for its first connection.
  /// @throws error if threads or file descriptors are exhausted
  explicit session_stream(session_settings settings);

  /// Waits up to a second for a responsive peer to receive the remaining data.
  ~session_stream() override;

  session_handle session() const { return session_handle{driver_}; }

  /// The peer's host name and address.
  const std::string& peer() const noexcept { return peer_; }
  const std::string& peer_address() const noexcept { return peer_address_; }

  int handle() const noexcept override { return socket_->handle(); }
  bool connected() const noexcept override;
  uint64_t retransmissions() const noexcept override;
  size_t withheld_bytes() const noexcept override;

  std::optional<size_t> write(std::span<const iovec> parts) override {
    return socket_->write(parts);
  }
  std::optional<size_t> read(std::span<const iovec> parts) override {
    return socket_->read(parts);
  }

private:
  std::string peer_;
  std::string peer_address_;
  std::optional<plain_stream> socket_;
  std::shared_ptr<session_driver> driver_;
  std::thread thread_;
};

} // namespace caps
