// Accepts and authenticates TLS connections from other hosts.

#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/session.hpp"
#include "runtime/cluster/transport/tls_context.hpp"

#include <nlohmann/json.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// An incoming request with the client's address and certificate subject
/// (`nullopt` if it presented no certificate).
struct connection_request {
  std::optional<certificate_subject> subject;
  std::string address;
  nlohmann::json request;
  /// Set together with `subject`.
  std::shared_ptr<X509> certificate{};
};

/// The response to a `connection_request`.
struct connection_decision {
  nlohmann::json reply;
  /// Accepts a new session, which is a byte stream that survives reconnections.
  /// Receives its `session_stream`; only for a client with a certificate. If
  /// empty, the connection goes to `session` or is closed after the reply.
  std::function<void(std::unique_ptr<byte_stream>)> take{};
  /// An existing session, which receives the connection after the reply.
  session_handle session{};
};

/// Rejects a request with a reason.
connection_decision refused(const std::string& reason);

/// Rejects a request that may be retried; the client's `dial` throws
/// `retryable_error`.
connection_decision refused_temporarily(const std::string& reason);

/// Accepts TCP connections from other hosts, completes the mutual TLS
/// handshake, and passes each client's request to a callback. Its sessions can
/// be resumed for as long as it exists.
///
/// To resist denial of service, a client has five seconds and 64 KiB for its
/// request, idle connections and TLS handshakes each have a `connection_quota`,
/// and rejections are logged at most once per second.
class tls_listener {
public:
  struct settings {
    /// A non-blocking listening socket; the listener takes ownership.
    int socket = -1;
    std::shared_ptr<const tls_context> tls;
    /// Accepts or rejects a request. Called on the listener thread.
    std::function<connection_decision(const connection_request&)> decide;
    /// Receives log lines about rejected connections.
    std::function<void(const std::string& line)> log;
  };

  explicit tls_listener(settings all);

  /// Closes the socket and all pending connections.
  ~tls_listener();

  tls_listener(const tls_listener&) = delete;
  tls_listener& operator=(const tls_listener&) = delete;

  uint16_t port() const noexcept;

private:
  class impl;

  std::unique_ptr<impl> impl_;
};

} // namespace caps
