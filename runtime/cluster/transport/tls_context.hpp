#pragma once

#include "runtime/cluster/pki/identity.hpp"

#include <memory>
#include <string>

namespace boost::asio::ssl {
class context;
} // namespace boost::asio::ssl

namespace caps {

/// The OpenSSL context for mutual TLS 1.3, in which both peers present
/// certificates from the cluster's CA.
class tls_context {
public:
  /// @throws error if OpenSSL rejects the identity
  explicit tls_context(const identity& identity);

  /// Creates a context for enrollment that presents no certificate and verifies
  /// none. The caller must authenticate the peer with
  /// `authority_by_fingerprint`.
  tls_context();

  /// The configured context. Streams created from it may outlive it.
  boost::asio::ssl::context& get() const noexcept { return *context_; }

  /// The handshake does not consult this list, so that a listener can tell a
  /// client why it is refused.
  const revocation_list& revocations() const noexcept { return revocations_; }

private:
  std::shared_ptr<boost::asio::ssl::context> context_;
  revocation_list revocations_;
};

/// @throws error if the peer presented no certificate
openssl_ptr<X509> peer_certificate(SSL* ssl);

/// Returns the CA certificate (PEM) with this fingerprint from the peer's
/// chain.
/// @throws error unless the peer is a head whose certificate that CA signed
std::string authority_by_fingerprint(SSL* ssl, const std::string& fingerprint);

} // namespace caps
