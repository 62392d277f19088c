#include "runtime/cluster/transport/client_handshake.hpp"

#include <utility>

namespace caps {

namespace {

/// The limit is generous because the peer is already authenticated.
constexpr size_t reply_bytes_max = size_t{16} << 20;

} // namespace

client_handshake::client_handshake(int socket, const tls_context& tls,
                                   std::function<void(SSL*)> authenticate,
                                   nlohmann::json request)
  : client_handshake(
      std::make_unique<tls_stream>(socket, tls, tls_role::client),
      std::move(authenticate), std::move(request)) {}

client_handshake::client_handshake(std::unique_ptr<tls_stream> stream,
                                   std::function<void(SSL*)> authenticate,
                                   nlohmann::json request)
  : stream_(stream.get()), messages_(std::move(stream), reply_bytes_max),
    authenticate_(std::move(authenticate)), request_(std::move(request)) {}

bool client_handshake::advance_tls() {
  auto status = stream_->handshake();
  if (status == handshake_status::peer_closed)
    throw disconnected_error(
      "connection closed during the TLS handshake; is this a cluster head?");
  if (status == handshake_status::pending)
    return false;
  authenticate_(stream_->native_handle());
  return true;
}

std::optional<nlohmann::json> client_handshake::advance() {
  if (!request_sent_ && !advance_tls())
    return std::nullopt;
  try {
    if (!std::exchange(request_sent_, true))
      messages_.post(request_);
    return messages_.take();
  } catch (const error&) {
    throw disconnected_error(
      "closed the connection; check that this host's certificate is from the "
      "peer's CA and valid by the peer's clock");
  }
}

} // namespace caps
