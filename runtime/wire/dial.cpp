#include "runtime/wire/dial.hpp"

#include "models/errors.hpp"
#include "runtime/wire/letterbox.hpp"
#include "runtime/wire/tls_stream.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

using clock = std::chrono::steady_clock;

/// Whoever answers has shown its certificate by then.
constexpr size_t reply_bytes_max = size_t{16} << 20;

std::unique_ptr<tls_stream> connect_tls(const endpoint& where,
                                        const tls_context& tls,
                                        clock::time_point deadline) {
  return std::make_unique<tls_stream>(connect_to(where, deadline), tls,
                                      tls_role::client);
}

void shake_hands(tls_stream& stream, clock::time_point deadline) {
  for (;;) {
    auto status = stream.handshake();
    if (status == handshake_status::complete)
      return;
    if (status == handshake_status::peer_closed)
      throw error("closed the connection; is that a head of a cluster?");
    if (!wait_at(stream.handle(), stream.unsent(), deadline))
      throw error("gave no answer in time");
  }
}

nlohmann::json ask(letterbox& box, const nlohmann::json& request,
                   clock::time_point deadline) {
  std::optional<nlohmann::json> reply;
  try {
    box.post(request);
    reply = box.wait(deadline);
  } catch (const error&) {
    throw error("closed the connection; is the certificate of this host from "
                "its authority, and good now on its clock?");
  }
  if (!reply)
    throw error("gave no answer in time");
  if (reply->contains("refused")) {
    auto text = "refuses: " + reply->value("refused", std::string{"?"});
    if (reply->value("later", false))
      throw not_now(text);
    throw error(text);
  }
  return *reply;
}

void check_subject(const certificate_subject& expected,
                   const certificate_subject& found) {
  auto right = expected.name.empty() ? found.role == cluster_role::head
                                     : found.name == expected.name;
  if (!right)
    throw error(fmt::format("is {} {}, expected {} {}", to_string(found.role),
                            found.name, to_string(expected.role),
                            expected.name));
}

} // namespace

dialled dial(const endpoint& where, const tls_context& tls,
             const certificate_subject& expected, const nlohmann::json& request,
             clock::time_point deadline) {
  auto stream = connect_tls(where, tls, deadline);
  try {
    shake_hands(*stream, deadline);
    auto subject = peer_of(stream->native_handle());
    if (!subject)
      throw error("shows no certificate");
    check_subject(expected, *subject);
    letterbox box{std::move(stream), reply_bytes_max};
    auto reply = ask(box, request, deadline);
    return {box.release(), *subject, std::move(reply)};
  } catch (const not_now& e) {
    throw not_now(fmt::format("{}: {}", where.text(), e.what()));
  } catch (const error& e) {
    throw error(fmt::format("{}: {}", where.text(), e.what()));
  }
}

enrolment enrol(const endpoint& where, const host_token& token, EVP_PKEY* key,
                clock::time_point deadline) {
  auto stream = connect_tls(where, tls_context{}, deadline);
  try {
    shake_hands(*stream, deadline);
    enrolment result;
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
