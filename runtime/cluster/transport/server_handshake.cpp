#include "runtime/cluster/transport/server_handshake.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

constexpr std::chrono::seconds handshake_timeout{5};
constexpr size_t request_bytes_max = size_t{64} << 10;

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
  when_ready(false, &server_handshake::begin_tls);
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

void server_handshake::begin_tls() {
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
