#include "runtime/cluster/transport/server_handshake.hpp"

#include <fmt/format.h>

#include <array>
#include <utility>

#include <sys/ioctl.h>
#include <sys/socket.h>

namespace caps {

namespace {

constexpr std::chrono::seconds handshake_timeout{5};
constexpr size_t request_bytes_max = size_t{64} << 10;

/// Returns how many bytes must be readable for the first TLS record, or for its
/// header, to be complete (RFC 8446, section 5.1). Returns 0 if the client has
/// disconnected or does not start with a handshake record.
int first_record_bytes(int socket) {
  std::array<uint8_t, SSL3_RT_HEADER_LENGTH> header{};
  ::recv(socket, header.data(), header.size(), MSG_PEEK);
  auto length = header[3] << 8 | header[4];
  if (header[0] != SSL3_RT_HANDSHAKE || length > SSL3_RT_MAX_PLAIN_LENGTH)
    return 0;
  return SSL3_RT_HEADER_LENGTH + length;
}

int readable_bytes(int socket) {
  int result = 0;
  ::ioctl(socket, FIONREAD, &result);
  return result;
}

/// Makes the socket readable only with `bytes` bytes, or on a disconnect.
void set_low_watermark(int socket, int bytes) {
  ::setsockopt(socket, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof bytes);
}

} // namespace

server_handshake::server_handshake(boost::asio::io_context& io,
                                   unique_fd socket, std::string address,
                                   const tls_context& tls,
                                   session_table& sessions, events handlers)
  : tls_(tls), sessions_(sessions), events_(std::move(handlers)),
    socket_(std::move(socket)), watch_(std::in_place, io, socket_.get()),
    timeout_(io) {
  request_.address = std::move(address);
  timeout_.after(handshake_timeout,
                 [this] { finish("no valid request within 5 s"); });
  when_ready(false, &server_handshake::await_client_hello);
}

std::string server_handshake::client() const {
  if (!request_.subject)
    return request_.address;
  return fmt::format("host {} ({})", request_.subject->name, request_.address);
}

void server_handshake::when_ready(bool to_write, step next) {
  auto event = to_write ? socket_watch::writable : socket_watch::readable;
  watch_->when(event, [this, next] {
    try {
      (this->*next)();
    } catch (const std::exception& e) {
      finish(e.what());
    }
  });
}

void server_handshake::await_client_hello() {
  auto needed = first_record_bytes(socket_.get());
  // A wake-up below the watermark means a disconnect, which TLS will report.
  if (needed <= low_watermark_ || needed <= readable_bytes(socket_.get()))
    return begin_tls();
  low_watermark_ = needed;
  set_low_watermark(socket_.get(), needed);
  when_ready(false, &server_handshake::await_client_hello);
}

void server_handshake::begin_tls() {
  set_low_watermark(socket_.get(), 1);
  events_.started();
  stream_
    = std::make_unique<tls_stream>(socket_.release(), tls_, tls_role::server);
  continue_tls();
}

void server_handshake::continue_tls() {
  auto status = stream_->handshake();
  if (status == handshake_status::pending)
    return when_ready(stream_->unsent(), &server_handshake::continue_tls);
  if (status == handshake_status::peer_closed)
    return finish("disconnected during the TLS handshake");
  request_.subject = peer_of(stream_->native_handle());
  if (request_.subject)
    request_.certificate = peer_certificate(stream_->native_handle());
  messages_.emplace(std::move(stream_), request_bytes_max);
  read_request();
}

void server_handshake::read_request() {
  auto request = messages_->take();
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
  messages_->post(response_.reply);
  send_reply();
}

void server_handshake::send_reply() {
  if (!messages_->flush())
    return when_ready(true, &server_handshake::send_reply);
  watch_.reset();
  response_.session.attach(messages_->release());
  finish(response_.reply.value("refused", ""));
}

void server_handshake::finish(const std::string& refusal) {
  std::exchange(events_.finished, {})(refusal);
}

} // namespace caps
