#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/session.hpp"
#include "runtime/cluster/transport/socket.hpp"
#include "runtime/cluster/transport/tls_context.hpp"

#include <nlohmann/json.hpp>

#include <memory>
#include <string>

namespace caps {

/// The peer has refused a request, but may accept it later.
class postponed_error : public retryable_error {
public:
  using retryable_error::retryable_error;
};

/// An outgoing TLS connection that the peer has accepted.
struct dialed_connection {
  /// A `session_stream`; null if the peer only replied.
  std::unique_ptr<byte_stream> stream;
  /// The peer's authenticated identity.
  certificate_subject subject;
  nlohmann::json reply;
  /// The listener, by numeric address.
  endpoint address;
};

/// Returns the identity of the listener at the other end of a TLS connection.
/// @param expected the required identity; any head if the name is empty
/// @throws error if it is another one, or its certificate is revoked
certificate_subject authenticate_listener(SSL* connection,
                                          const tls_context& tls,
                                          const certificate_subject& expected);

/// Connects to a `tls_listener`, authenticates the peer and sends `request`,
/// which is repeated if the connection is reset before the reply.
/// @param expected the required peer identity; any head if the name is empty
/// @throws retryable_error if a later attempt may succeed
/// @throws revoked_error if the peer reports this host's certificate as revoked
/// @throws error naming the endpoint if it is unreachable, rejects the request,
///   or does not reply by `deadline`
dialed_connection dial(const endpoint& address, const tls_context& tls,
                       const certificate_subject& expected,
                       nlohmann::json request,
                       std::chrono::steady_clock::time_point deadline,
                       session_expiry expiry = session_expiry::timeout);

/// The CA certificate and host certificate (PEM) obtained by enrollment.
struct enrollment {
  std::string authority;
  std::string certificate;
};

/// Redeems a token at the head to obtain a certificate for `key`.
/// @throws error if the connection fails or the head rejects the token
enrollment enroll(const endpoint& address, const host_token& token,
                  EVP_PKEY* key,
                  std::chrono::steady_clock::time_point deadline);

} // namespace caps
