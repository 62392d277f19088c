// Opens an authenticated connection to another host's `tls_listener`.

#include "runtime/cluster/transport/dial.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/transport/client_handshake.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

using clock = std::chrono::steady_clock;

/// Connections to try if they are reset before the reply.
constexpr int dial_attempts_max = 3;

constexpr size_t session_id_bytes = 16;

/// Completes a handshake and returns the reply; throws if it is a refusal.
nlohmann::json await_reply(client_handshake& handshake, const endpoint& address,
                           clock::time_point deadline) {
  auto prefix = address.text() + ": ";
  std::optional<nlohmann::json> reply;
  try {
    while (!(reply = handshake.advance()))
      if (!wait_for_socket(handshake.handle(), handshake.wants_to_write(),
                           deadline))
        throw error("timed out waiting for a reply");
  } catch (const disconnected_error& e) {
    throw disconnected_error(prefix + e.what());
  } catch (const error& e) {
    throw error(prefix + e.what());
  }
  if (!reply->contains("refused"))
    return *reply;
  auto text = prefix + "request refused: " + reply->value("refused", "?");
  if (reply->value("later", false))
    throw postponed_error(text);
  if (reply->value("revoked", false))
    throw revoked_error(text);
  throw error(text);
}

dialed_connection dial_once(const endpoint& address, const tls_context& tls,
                            const certificate_subject& expected,
                            const nlohmann::json& request,
                            clock::time_point deadline, session_expiry expiry) {
  dialed_connection result;
  std::string fingerprint;
  auto authenticate = [&](SSL* ssl) {
    result.subject = authenticate_listener(ssl, tls, expected);
    fingerprint = fingerprint_of(peer_certificate(ssl).get());
  };
  client_handshake handshake{connect_to(address, deadline, &result.address),
                             tls, authenticate, request};
  result.reply = await_reply(handshake, address, deadline);
  // The listener has opened a session. If the connection fails later, resume it
  // only with a peer that presents the same certificate.
  if (result.reply.erase("session") > 0) {
    auto check_same_certificate = [fingerprint](SSL* ssl) {
      if (fingerprint_of(peer_certificate(ssl).get()) != fingerprint)
        throw error("the peer's certificate has changed");
    };
    resume_target target{result.address,
                         tls,
                         check_same_certificate,
                         {{"session", request["session"]}, {"resume", true}}};
    auto stream = std::make_unique<session_stream>(
      session_settings{result.subject.name, expiry, std::move(target)});
    stream->session().attach(handshake.release());
    result.stream = std::move(stream);
  }
  return result;
}

} // namespace

certificate_subject authenticate_listener(SSL* connection,
                                          const tls_context& tls,
                                          const certificate_subject& expected) {
  auto certificate = peer_certificate(connection);
  auto found = subject_of(certificate.get());
  auto is_expected = expected.name.empty() ? found.role == cluster_role::head
                                           : found.name == expected.name;
  if (!is_expected)
    throw error(fmt::format("peer is {} {}, expected {} {}",
                            to_string(found.role), found.name,
                            to_string(expected.role), expected.name));
  tls.revocations().check(certificate.get());
  return found;
}

dialed_connection dial(const endpoint& address, const tls_context& tls,
                       const certificate_subject& expected,
                       nlohmann::json request, clock::time_point deadline,
                       session_expiry expiry) {
  // All attempts use the same session ID. If a reply was lost, the listener
  // thus recognizes the repeated request as one that it has already admitted.
  request["session"] = random_secret(session_id_bytes);
  request["expires"] = expiry == session_expiry::timeout;
  for (int attempt = 1;; ++attempt) {
    try {
      return dial_once(address, tls, expected, request, deadline, expiry);
    } catch (const disconnected_error&) {
      if (attempt == dial_attempts_max)
        throw;
    }
  }
}

enrollment enroll(const endpoint& address, const host_token& token,
                  EVP_PKEY* key, clock::time_point deadline) {
  // A new host has neither a certificate nor the CA's. It authenticates the
  // head by the CA fingerprint in the token, before it sends the token's
  // secret.
  enrollment result;
  auto authenticate = [&](SSL* ssl) {
    result.authority
      = authority_by_fingerprint(ssl, token.authority_fingerprint);
  };
  nlohmann::json request{{"enroll", token.secret}, {"key", public_to_pem(key)}};
  client_handshake handshake{connect_to(address, deadline), tls_context{},
                             authenticate, request};
  result.certificate
    = await_reply(handshake, address, deadline).value("certificate", "");
  return result;
}

} // namespace caps
