// Opens a connection to a `tls_listener` without blocking: completes the TLS
// handshake, authenticates the peer, sends a request and receives the reply.

#include "runtime/cluster/transport/client_handshake.hpp"

#include "runtime/cluster/transport/handshake_message.hpp"

#include <utility>

namespace caps {

namespace {

/// The limit is generous because the peer is already authenticated.
constexpr size_t reply_bytes_max = size_t{16} << 20;

} // namespace

client_handshake::client_handshake(int socket, const tls_context& tls,
                                   std::function<void(SSL*)> authenticate,
                                   const nlohmann::json& request)
  : stream_(std::make_unique<tls_stream>(socket, tls, tls_role::client)),
    authenticate_(std::move(authenticate)),
    request_(encode_handshake_message(request)) {}

std::optional<nlohmann::json> client_handshake::advance() {
  if (authenticate_) {
    auto status = stream_->handshake();
    if (status == handshake_status::peer_closed)
      throw disconnected_error(
        "connection closed during the TLS handshake; is this a cluster head?");
    if (status == handshake_status::pending)
      return std::nullopt;
    std::exchange(authenticate_, {})(stream_->native_handle());
  }
  try {
    // This removes the sent bytes from `request_`, so nothing is sent twice.
    send_handshake_message(*stream_, request_);
    return receive_handshake_message(*stream_, reply_, reply_bytes_max);
  } catch (const error&) {
    // In TLS 1.3, the client's handshake completes before the server has
    // checked the client's certificate, so a rejection shows only here.
    throw disconnected_error(
      "closed the connection; check that this host's certificate is from the "
      "peer's CA and valid by the peer's clock");
  }
}

} // namespace caps
