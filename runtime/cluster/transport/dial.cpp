#include "runtime/cluster/transport/dial.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/transport/letterbox.hpp"
#include "runtime/cluster/transport/tls_stream.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

using clock = std::chrono::steady_clock;

/// The limit is generous because the peer is already authenticated.
constexpr size_t reply_bytes_max = size_t{16} << 20;

std::unique_ptr<tls_stream> connect_tls(const endpoint& where,
                                        const tls_context& tls,
                                        clock::time_point deadline) {
  return std::make_unique<tls_stream>(connect_to(where, deadline), tls,
                                      tls_role::client);
}

void client_handshake(tls_stream& stream, clock::time_point deadline) {
  for (;;) {
    auto status = stream.handshake();
    if (status == handshake_status::complete)
      return;
    if (status == handshake_status::peer_closed)
      throw error(
        "connection closed during the TLS handshake; is this a cluster head?");
    if (!wait_for_socket(stream.handle(), stream.unsent(), deadline))
      throw error("TLS handshake timed out");
  }
}

nlohmann::json ask(letterbox& box, const nlohmann::json& request,
                   clock::time_point deadline) {
  std::optional<nlohmann::json> reply;
  try {
    box.post(request);
    reply = box.wait(deadline);
  } catch (const error&) {
    throw error("closed the connection; check that this host's certificate is "
                "from the peer's CA and valid by the peer's clock");
  }
  if (!reply)
    throw error("timed out waiting for a reply");
  if (reply->contains("refused")) {
    auto text = "request refused: " + reply->value("refused", std::string{"?"});
    if (reply->value("later", false))
      throw retryable_error(text);
    throw error(text);
  }
  return *reply;
}

void check_subject(const certificate_subject& expected,
                   const certificate_subject& found) {
  auto right = expected.name.empty() ? found.role == cluster_role::head
                                     : found.name == expected.name;
  if (!right)
    throw error(fmt::format("peer is {} {}, expected {} {}",
                            to_string(found.role), found.name,
                            to_string(expected.role), expected.name));
}

} // namespace

dialed_connection dial(const endpoint& where, const tls_context& tls,
                       const certificate_subject& expected,
                       const nlohmann::json& request,
                       clock::time_point deadline) {
  auto stream = connect_tls(where, tls, deadline);
  try {
    client_handshake(*stream, deadline);
    auto subject = peer_of(stream->native_handle());
    if (!subject)
      throw error("peer presented no certificate");
    check_subject(expected, *subject);
    letterbox box{std::move(stream), reply_bytes_max};
    auto reply = ask(box, request, deadline);
    return {box.release(), *subject, std::move(reply)};
  } catch (const retryable_error& e) {
    throw retryable_error(fmt::format("{}: {}", where.text(), e.what()));
  } catch (const error& e) {
    throw error(fmt::format("{}: {}", where.text(), e.what()));
  }
}

enrollment enroll(const endpoint& where, const host_token& token, EVP_PKEY* key,
                  clock::time_point deadline) {
  auto stream = connect_tls(where, tls_context{}, deadline);
  try {
    client_handshake(*stream, deadline);
    enrollment result;
    result.authority = authority_by_fingerprint(stream->native_handle(),
                                                token.authority_fingerprint);
    letterbox box{std::move(stream), reply_bytes_max};
    auto reply = ask(
      box, {{"enrol", token.secret}, {"key", public_to_pem(key)}}, deadline);
    result.certificate = reply.value("certificate", std::string{});
    return result;
  } catch (const error& e) {
    throw error(fmt::format("{}: {}", where.text(), e.what()));
  }
}

} // namespace caps
