// Gets a new TLS connection for a session, a byte stream between hosts that
// outlives its connections. It dials the peer's listener asynchronously, with
// exponential backoff.

#include "runtime/cluster/transport/reconnector.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

namespace asio = boost::asio;

using namespace std::chrono_literals;

constexpr auto reconnect_backoff_min = 20ms;

/// Short, because TCP's own backoff would delay the recovery from an outage.
constexpr auto reconnect_tcp_timeout = 1s;
constexpr auto reconnect_tls_timeout = 5s;

} // namespace

reconnector::reconnector(asio::io_context& io, resume_target target,
                         std::chrono::milliseconds backoff_max, events handlers)
  : io_(io), target_(std::move(target)), backoff_max_(backoff_max),
    events_(std::move(handlers)), timer_(io) {}

void reconnector::start() {
  if (timer_.pending())
    return;
  backoff_ = reconnect_backoff_min;
  connect();
}

void reconnector::connect() {
  timer_.after(reconnect_tcp_timeout, [this] { retry(); });
  socket_ = std::make_shared<asio::ip::tcp::socket>(io_);
  socket_->async_connect(
    {asio::ip::make_address(target_.address.host), target_.address.port},
    [this, attempt = std::weak_ptr{socket_}](const auto& problem) {
      if (attempt.expired())
        return;
      if (problem == asio::error::connection_refused)
        events_.port_closed();
      problem ? retry() : begin_handshake();
    });
}

void reconnector::begin_handshake() {
  timer_.after(reconnect_tls_timeout, [this] { retry(); });
  handshake_.emplace(release_connection(*socket_), target_.tls,
                     target_.authenticate, target_.request);
  watch_.emplace(io_, handshake_->handle());
  continue_handshake();
}

void reconnector::continue_handshake() {
  std::optional<nlohmann::json> reply;
  try {
    reply = handshake_->advance();
  } catch (const error&) {
    return retry();
  }
  if (!reply)
    return watch_->when(handshake_->wants_to_write() ? socket_watch::writable
                                                     : socket_watch::readable,
                        [this] { continue_handshake(); });
  auto connection = handshake_->release();
  end_attempt();
  // The handlers may destroy this object.
  auto handlers = events_;
  if (reply->contains("refused"))
    handlers.rejected();
  else
    handlers.connected(std::move(connection));
}

void reconnector::retry() {
  if (handshake_)
    reset_on_close(handshake_->handle());
  end_attempt();
  timer_.after(backoff_, [this] {
    if (events_.needed())
      connect();
  });
  backoff_ = std::min(2 * backoff_, backoff_max_);
}

void reconnector::end_attempt() {
  timer_.cancel();
  watch_.reset();
  handshake_.reset();
  socket_.reset();
}

} // namespace caps
