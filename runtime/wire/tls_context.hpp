#pragma once

#include "runtime/identity/identity.hpp"

#include <memory>
#include <optional>
#include <string>

namespace boost::asio::ssl {
class context;
} // namespace boost::asio::ssl

namespace caps {

/// How a connection with TLS 1.3 is made: both ends show certificates of the
/// same authority.
class tls_context {
public:
  /// Throws `error`.
  explicit tls_context(const identity& own);

  /// For a host that has no identity yet: shows none and believes any; whom it
  /// talks to it must find out itself (see `subject_by_fingerprint`).
  tls_context();

  /// The configured context. Streams created from it may outlive it.
  boost::asio::ssl::context& get() const noexcept { return *context_; }

private:
  std::shared_ptr<boost::asio::ssl::context> context_;
};

/// Whom the other end of a connection proved to be; nothing if it showed no
/// certificate. Throws `error` for one that is no host.
std::optional<certificate_subject> peer_of(SSL* x);

/// The certificate of the authority with this fingerprint, PEM, if the other
/// end is a head that it has signed; throws `error` if not.
std::string authority_by_fingerprint(SSL* x, const std::string& fingerprint);

} // namespace caps
