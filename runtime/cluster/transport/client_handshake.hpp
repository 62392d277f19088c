#pragma once

#include "runtime/cluster/transport/socket.hpp"
#include "runtime/cluster/transport/tls_stream.hpp"

#include <nlohmann/json.hpp>

#include <functional>
#include <memory>
#include <optional>

namespace caps {

/// Opens a connection to a `tls_listener` without blocking: completes the TLS
/// handshake, authenticates the peer, sends a request and receives the reply.
class client_handshake {
public:
  /// @param socket connected; this object takes ownership
  /// @param authenticate called before the request is sent; throws `error` to
  ///   reject the peer
  client_handshake(int socket, const tls_context& tls,
                   std::function<void(SSL*)> authenticate,
                   const nlohmann::json& request);

  /// Returns the reply once it has arrived. Until then, call again when the
  /// socket is writable (if `wants_to_write()`) or readable (otherwise).
  /// @throws disconnected_error
  /// @throws error if the peer is rejected
  std::optional<nlohmann::json> advance();

  int handle() const noexcept { return stream_->handle(); }

  bool wants_to_write() const noexcept { return stream_->unsent(); }

  /// Takes the connection. @pre `advance` has returned the reply
  std::unique_ptr<byte_stream> release() { return std::move(stream_); }

private:
  std::unique_ptr<tls_stream> stream_;
  /// Empty once the peer is authenticated.
  std::function<void(SSL*)> authenticate_;
  /// The unsent part of the request, and the received part of the reply.
  std::string request_;
  std::string reply_;
};

} // namespace caps
