// The OpenSSL context for mutual TLS 1.3, in which both peers present
// certificates from the cluster's CA.

#include "runtime/cluster/transport/tls_context.hpp"

#include "messages/base/errors.hpp"

#include <boost/asio/ssl/context.hpp>

#include <openssl/err.h>

namespace caps {

namespace {

/// TLS 1.3 cipher suites, fastest first.
constexpr auto ciphers = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:"
                         "TLS_CHACHA20_POLY1305_SHA256";

std::shared_ptr<boost::asio::ssl::context> blank_context() {
  using boost::asio::ssl::context;
  auto result = std::make_shared<context>(context::tlsv13);
  auto native = result->native_handle();
  if (SSL_CTX_set_ciphersuites(native, ciphers) != 1)
    throw_openssl("cannot set up TLS 1.3");
  // No session resumption: every connection verifies certificates.
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native, 0);
  return result;
}

/// The handshake allows a missing client certificate, because an enrolling host
/// has none. Request handlers must check for one.
constexpr int verify_mode = SSL_VERIFY_PEER;

} // namespace

tls_context::tls_context(const identity& identity)
  : context_(blank_context()), revocations_(identity.revocations) {
  auto native = context_->native_handle();
  auto store = SSL_CTX_get_cert_store(native);
  if (SSL_CTX_use_certificate(native, identity.certificate.get()) != 1
      || SSL_CTX_use_PrivateKey(native, identity.key.get()) != 1
      || SSL_CTX_add1_chain_cert(native, identity.authority.get()) != 1
      || X509_STORE_add_cert(store, identity.authority.get()) != 1
      || SSL_CTX_add_client_CA(native, identity.authority.get()) != 1)
    throw_openssl("cannot use the identity of this host");
  SSL_CTX_set_verify(native, verify_mode, nullptr);
}

tls_context::tls_context() : context_(blank_context()) {
  SSL_CTX_set_verify(context_->native_handle(), SSL_VERIFY_NONE, nullptr);
}

openssl_ptr<X509> peer_certificate(SSL* ssl) {
  openssl_ptr<X509> result{SSL_get1_peer_certificate(ssl)};
  if (result == nullptr)
    throw error("the peer presented no certificate");
  return result;
}

std::string authority_by_fingerprint(SSL* ssl, const std::string& fingerprint) {
  auto certificate = peer_certificate(ssl);
  auto chain = SSL_get_peer_cert_chain(ssl);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    auto authority = sk_X509_value(chain, i);
    if (fingerprint_of(authority) != fingerprint)
      continue;
    // Anyone can present the CA's certificate, which is public. The peer's own
    // certificate must be signed by that CA, and be a head's.
    if (X509_verify(certificate.get(), X509_get0_pubkey(authority)) != 1
        || subject_of(certificate.get()).role != cluster_role::head)
      break;
    return to_pem(authority);
  }
  ERR_clear_error();
  throw error("the peer is not the head that issued the token");
}

} // namespace caps
