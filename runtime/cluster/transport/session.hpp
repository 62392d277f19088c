#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/socket.hpp"
#include "runtime/cluster/transport/tls_context.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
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
  /// Only when the peer rejects it or the application closes it. For peers that
  /// a failure detector monitors.
  never,
};

/// How the dialing end of a session obtains a new connection.
struct resume_target {
  /// The listener, by numeric address.
  endpoint address;
  tls_context tls;
  /// The certificate that the listener must present.
  std::string fingerprint;
  nlohmann::json request;
};

struct session_settings {
  /// Host name of the peer, for log messages.
  std::string peer;
  session_expiry expiry = session_expiry::timeout;
  /// Unset at the accepting end.
  std::optional<resume_target> target{};
  /// The peer's IP address when the session began; set at the accepting end.
  std::string address{};
};

class session_relay;

/// Passes connections to a session without keeping it alive. Thread-safe.
class session_handle {
public:
  explicit session_handle(std::weak_ptr<session_relay> relay = {})
    : relay_(std::move(relay)) {}

  bool ended() const;

  /// Continues the session on an authenticated TCP connection, which replaces
  /// the current one.
  void attach(std::unique_ptr<byte_stream> connection) const;

private:
  std::weak_ptr<session_relay> relay_;
};

/// A byte stream between hosts that survives the loss of its TCP connection
/// (see `session_protocol`). `dial` and `tls_listener` create its two ends. The
/// dialing end reconnects when the connection fails or is silent for a second.
///
/// `handle()` is a Unix socket that carries the plaintext and never changes, so
/// any code that works on a socket can run over a session. A thread relays
/// between that socket and the current connection.
class session_stream final : public byte_stream {
public:
  /// Creates a session that waits for its first connection.
  /// @throws error if threads or file descriptors are exhausted
  explicit session_stream(session_settings settings);

  /// Waits up to a second for a responsive peer to receive the remaining data.
  ~session_stream() override;

  session_handle session() const { return session_handle{relay_}; }

  /// See `session_settings`.
  const std::string& peer() const noexcept { return peer_; }
  const std::string& peer_address() const noexcept { return peer_address_; }

  int handle() const noexcept override { return socket_->handle(); }
  bool connected() const noexcept override;
  uint64_t retransmissions() const noexcept override;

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
  std::shared_ptr<session_relay> relay_;
  std::thread thread_;
};

} // namespace caps
