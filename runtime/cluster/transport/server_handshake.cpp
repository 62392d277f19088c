// Serves an accepted connection asynchronously: completes the TLS handshake,
// answers one request, and passes the connection to its session (a byte stream
// that survives reconnections), if any. `tls_listener` creates one per
// connection. TLS starts only once the first record is complete, so that idle
// clients do not count against the limit on handshakes.

#include "runtime/cluster/transport/server_handshake.hpp"

#include "runtime/cluster/transport/handshake_message.hpp"

#include <fmt/format.h>

#include <array>
#include <utility>

namespace caps {

namespace {

using boost::asio::ip::tcp;

constexpr std::chrono::seconds handshake_timeout{5};
constexpr size_t request_bytes_max = size_t{64} << 10;

/// Returns how many bytes must be readable for the first TLS record, or for its
/// header, to be complete (RFC 8446, section 5.1). Returns 0 if the client has
/// disconnected or does not start with a handshake record.
int first_record_bytes(tcp::socket& socket) {
  std::array<uint8_t, SSL3_RT_HEADER_LENGTH> header{};
  boost::system::error_code ignored;
  socket.receive(boost::asio::buffer(header), tcp::socket::message_peek,
                 ignored);
  auto length = header[3] << 8 | header[4];
  if (header[0] != SSL3_RT_HANDSHAKE || length > SSL3_RT_MAX_PLAIN_LENGTH)
    return 0;
  return SSL3_RT_HEADER_LENGTH + length;
}

} // namespace

server_handshake::server_handshake(boost::asio::io_context& io,
                                   tcp::socket socket, std::string address,
                                   const tls_context& tls,
                                   session_table& sessions, events handlers)
  : io_(io), tls_(tls), sessions_(sessions), events_(std::move(handlers)),
    socket_(std::make_shared<tcp::socket>(std::move(socket))), timeout_(io) {
  request_.address = std::move(address);
  timeout_.after(handshake_timeout,
                 [this] { finish("no valid request within 5 s"); });
  socket_->non_blocking(true);
  await_bytes(1);
}

std::string server_handshake::client() const {
  if (!request_.subject)
    return request_.address;
  return fmt::format("host {} ({})", request_.subject->name, request_.address);
}

void server_handshake::when_ready(bool to_write, step next) {
  auto event = to_write ? socket_watch::writable : socket_watch::readable;
  watch_->when(event, [this, next] { run(next); });
}

void server_handshake::run(step next) {
  try {
    (this->*next)();
  } catch (const std::exception& e) {
    finish(e.what());
  }
}

void server_handshake::await_bytes(int bytes) {
  // With a low watermark, the kernel buffers a partial record and reports the
  // socket as readable only once that many bytes have arrived.
  low_watermark_ = bytes;
  socket_->set_option(tcp::socket::receive_low_watermark{bytes});
  socket_->async_wait(tcp::socket::wait_read,
                      [this, alive = std::weak_ptr{socket_}](const auto&) {
                        if (!alive.expired())
                          run(&server_handshake::await_client_hello);
                      });
}

void server_handshake::await_client_hello() {
  auto needed = first_record_bytes(*socket_);
  // A wake-up below the watermark means a disconnect, which TLS will report.
  if (needed <= low_watermark_
      || std::cmp_less_equal(needed, socket_->available()))
    return begin_tls();
  await_bytes(needed);
}

void server_handshake::begin_tls() {
  socket_->set_option(tcp::socket::receive_low_watermark{1});
  events_.started();
  stream_ = std::make_unique<tls_stream>(release_connection(*socket_), tls_,
                                         tls_role::server);
  watch_.emplace(io_, stream_->handle());
  continue_tls();
}

void server_handshake::continue_tls() {
  auto status = stream_->handshake();
  if (status == handshake_status::pending)
    return when_ready(stream_->unsent(), &server_handshake::continue_tls);
  if (status == handshake_status::peer_closed)
    return finish("disconnected during the TLS handshake");
  // A host that enrolls has no certificate yet.
  if (auto presented = SSL_get1_peer_certificate(stream_->native_handle())) {
    request_.certificate = openssl_ptr<X509>{presented};
    request_.subject = subject_of(presented);
  }
  read_request();
}

void server_handshake::read_request() {
  auto request
    = receive_handshake_message(*stream_, buffer_, request_bytes_max);
  if (!request)
    return when_ready(false, &server_handshake::read_request);
  request_.request = std::move(*request);
  try {
    if (request_.certificate)
      tls_.revocations().check(request_.certificate.get());
    response_ = sessions_.respond(request_);
  } catch (const revoked_error& e) {
    response_.reply = {{"refused", e.what()}, {"revoked", true}};
  }
  buffer_ = encode_handshake_message(response_.reply);
  send_reply();
}

void server_handshake::send_reply() {
  if (!send_handshake_message(*stream_, buffer_))
    return when_ready(true, &server_handshake::send_reply);
  watch_.reset();
  response_.session.attach(std::move(stream_));
  finish(response_.reply.value("refused", ""));
}

void server_handshake::finish(const std::string& refusal) {
  std::exchange(events_.finished, {})(refusal);
}

} // namespace caps
