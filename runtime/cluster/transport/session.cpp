#include "runtime/cluster/transport/session.hpp"

#include "runtime/cluster/transport/async_io.hpp"
#include "runtime/cluster/transport/reconnector.hpp"
#include "runtime/cluster/transport/session_protocol.hpp"

#include <boost/asio/post.hpp>

#include <fmt/format.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>

#include <sys/socket.h>

namespace caps {

namespace {

using namespace std::chrono_literals;

constexpr auto keepalive_interval = 250ms;

/// Silence after which the dialing end tries to replace the connection.
constexpr auto connection_stall_timeout = 1s;

/// After an outage, one direction can recover while TCP still backs off in the
/// other. From this many timeouts on, a new connection is faster than waiting.
constexpr int connection_stall_backoff = 3;

/// See `session_expiry::timeout`.
constexpr auto resume_timeout = 5s;
constexpr auto peer_exit_timeout = 500ms;

/// Time to send the remaining data after the application has closed its stream.
constexpr auto linger_timeout = 1s;

} // namespace

/// Runs a `session_protocol` between the application's socket and the current
/// connection. Private members are used only on the thread that calls `run`.
class session_relay {
public:
  session_relay(int application, session_settings settings)
    : application_(application), settings_(std::move(settings)) {
    if (settings_.target)
      reconnector_.emplace(
        io_, *settings_.target,
        reconnector::events{
          .needed = [this] { return !connection_ || stalled(); },
          .connected = [this](auto x) { resume(std::move(x)); },
          .port_closed = [this] { suspect_peer_exit(); },
          .rejected = [this] { end(); }});
  }

  /// Returns when the session has ended and all received data is delivered.
  void run() {
    try {
      application_watch_.when(socket_watch::hung_up, [this] { linger(); });
      expire_after(resume_timer_, resume_timeout);
      tick();
      io_.run();
    } catch (const std::exception& e) {
      log("warning", e.what());
      end();
    }
    ::shutdown(application_.handle(), SHUT_RDWR);
  }

  void attach(std::unique_ptr<byte_stream> connection) {
    boost::asio::post(
      io_, [this, x = std::move(connection)]() mutable { use(std::move(x)); });
  }

  std::atomic<bool> ended{false};
  std::atomic<bool> connected{false};
  std::atomic<uint64_t> retransmissions{0};

private:
  using clock = std::chrono::steady_clock;

  // -- moving data ------------------------------------------------------------

  void schedule_relay() {
    if (!std::exchange(relay_scheduled_, true))
      boost::asio::post(io_, [this] { relay(); });
  }

  void relay() {
    relay_scheduled_ = false;
    auto progress = connection_ && exchange_segments();
    if (protocol_.deliver(application_) || progress)
      schedule_relay();
    else if (ended && !protocol_.has_undelivered())
      io_.stop();
    else
      wait_for_sockets();
  }

  bool exchange_segments() {
    auto progress = protocol_.collect(application_);
    progress |= protocol_.receive(*connection_);
    progress |= protocol_.transmit(*connection_);
    if (protocol_.peer_closed())
      end();
    else if (protocol_.connection_lost())
      lose_connection();
    return progress;
  }

  void wait_for_sockets() {
    auto ready = [this] { schedule_relay(); };
    if (protocol_.has_undelivered())
      application_watch_.when(socket_watch::writable, ready);
    if (!connection_)
      return;
    if (protocol_.can_collect())
      application_watch_.when(socket_watch::readable, ready);
    connection_watch_->when(socket_watch::readable, ready);
    if (protocol_.has_partial_output() || connection_->unsent())
      connection_watch_->when(socket_watch::writable, ready);
  }

  // -- replacing the connection -----------------------------------------------

  void tick() {
    keepalive_timer_.after(keepalive_interval, [this] { tick(); });
    if (!connection_)
      return;
    retransmissions = earlier_retransmissions_
                      + tcp_status_of(connection_->handle()).retransmissions;
    if (reconnector_ && stalled())
      reconnector_->start();
    protocol_.keep_alive();
    schedule_relay();
  }

  bool stalled() const {
    if (!connection_)
      return clock::now() - lost_at_ > connection_stall_timeout;
    auto status = tcp_status_of(connection_->handle());
    return status.silent_for > connection_stall_timeout
           || status.backoff >= connection_stall_backoff;
  }

  void resume(std::unique_ptr<byte_stream> connection) {
    if (!connection_)
      log("note", fmt::format("reconnected after {} ms",
                              (clock::now() - lost_at_) / 1ms));
    use(std::move(connection));
  }

  void use(std::unique_ptr<byte_stream> connection) {
    if (ended)
      return;
    drop_connection();
    connection_ = std::move(connection);
    connection_watch_.emplace(io_, connection_->handle());
    connected = true;
    resume_timer_.cancel();
    peer_exit_timer_.cancel();
    protocol_.rewind();
    schedule_relay();
  }

  void lose_connection() {
    auto peer_closed = tcp_status_of(connection_->handle()).peer_closed;
    drop_connection();
    lost_at_ = clock::now();
    expire_after(resume_timer_, resume_timeout);
    if (peer_closed)
      suspect_peer_exit();
    if (reconnector_)
      reconnector_->start();
  }

  void drop_connection() {
    // The peer would take an orderly close for the exit of this process.
    if (connection_ && !ended)
      reset_on_close(connection_->handle());
    connection_watch_.reset();
    connection_.reset();
    connected = false;
    earlier_retransmissions_ = retransmissions;
  }

  // -- ending -----------------------------------------------------------------

  /// A proxy or firewall can cause the same symptoms, so the peer gets a moment
  /// to reconnect.
  void suspect_peer_exit() {
    if (!connection_)
      expire_after(peer_exit_timer_, peer_exit_timeout);
  }

  void expire_after(scoped_timer& timer, std::chrono::nanoseconds delay) {
    if (settings_.expiry == session_expiry::timeout && !timer.pending())
      timer.after(delay, [this] { end(); });
  }

  void linger() {
    linger_timer_.after(stalled() ? 0s : linger_timeout, [this] { end(); });
  }

  void end() {
    ended = true;
    reconnector_.reset();
    drop_connection();
    schedule_relay();
  }

  void log(std::string_view severity, std::string_view text) const {
    auto line = fmt::format("{}: session with host {}: {}\n", severity,
                            settings_.peer, text);
    std::fputs(line.c_str(), stderr);
  }

  plain_stream application_;
  session_settings settings_;
  session_protocol protocol_;
  boost::asio::io_context io_{1};
  socket_watch application_watch_{io_, application_.handle()};
  std::unique_ptr<byte_stream> connection_;
  std::optional<socket_watch> connection_watch_;
  std::optional<reconnector> reconnector_;
  scoped_timer keepalive_timer_{io_};
  scoped_timer resume_timer_{io_};
  scoped_timer peer_exit_timer_{io_};
  scoped_timer linger_timer_{io_};
  clock::time_point lost_at_{};
  uint64_t earlier_retransmissions_ = 0;
  bool relay_scheduled_ = false;
};

bool session_handle::ended() const {
  auto relay = relay_.lock();
  return relay == nullptr || relay->ended;
}

void session_handle::attach(std::unique_ptr<byte_stream> connection) const {
  if (auto relay = relay_.lock())
    relay->attach(std::move(connection));
}

session_stream::session_stream(session_settings settings)
  : peer_(settings.peer), peer_address_(settings.address) {
  try {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
      throw std::system_error(errno, std::generic_category());
    socket_.emplace(ends[0]);
    relay_ = std::make_shared<session_relay>(ends[1], std::move(settings));
    thread_ = std::thread{[this] { relay_->run(); }};
  } catch (const std::runtime_error& e) {
    throw error(fmt::format("cannot start a session: {}", e.what()));
  }
}

session_stream::~session_stream() {
  ::shutdown(handle(), SHUT_RDWR);
  thread_.join();
}

bool session_stream::connected() const noexcept {
  return relay_->connected;
}

uint64_t session_stream::retransmissions() const noexcept {
  return relay_->retransmissions;
}

} // namespace caps
