// A session: a byte stream between hosts that survives the loss of its TCP
// connection. The application uses a Unix socket, and a thread copies between
// that and the current connection. A session between node processes also has a
// relay, a second route through the head, for when the direct one fails.

#include "runtime/cluster/transport/session.hpp"

#include "runtime/cluster/transport/async_io.hpp"
#include "runtime/cluster/transport/reconnector.hpp"
#include "runtime/cluster/transport/route_selector.hpp"
#include "runtime/cluster/transport/session_protocol.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/tcp_status.hpp"

#include <boost/asio/post.hpp>

#include <fmt/format.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <deque>
#include <system_error>
#include <utility>

#include <sys/socket.h>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// Keepalives per stall timeout.
constexpr int ticks_per_stall = 4;

/// Time for the first direct connection of a session that begins on the relay.
/// Allows for one lost SYN.
constexpr auto first_connection_timeout = 2500ms;

/// The longest pause between attempts to reconnect. It is longer with a relay,
/// because data still flows, and a firewall may refuse every attempt of the
/// run.
constexpr auto redial_interval_max = 320ms;
constexpr auto relayed_redial_interval_max = 2560ms;

/// After an outage, one direction can recover while TCP still backs off in the
/// other. From this many timeouts on, a new connection is faster than waiting.
constexpr int connection_stall_backoff = 3;

/// How long a session outlives its connection; see `session_expiry::timeout`.
constexpr auto resume_timeout = 5s;
constexpr auto peer_exit_timeout = 500ms;

/// Time to send the remaining data after the application has closed its stream.
constexpr auto linger_timeout = 1s;

} // namespace

/// A `relay_route` as a stream. It accepts all output, which the session's
/// window bounds.
class relay_stream final : public byte_stream {
public:
  explicit relay_stream(std::function<void(std::string)> send)
    : send_(std::move(send)) {}

  void add_input(std::string bytes) { input_.push_back(std::move(bytes)); }

  int handle() const noexcept override { return -1; }

  std::optional<size_t> write(std::span<const iovec> parts) override {
    std::string bytes;
    for (const auto& part : parts)
      if (part.iov_len > 0)
        bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
    auto count = bytes.size();
    send_(std::move(bytes));
    return count;
  }

  std::optional<size_t> read(std::span<const iovec> parts) override {
    size_t total = 0;
    for (const auto& part : parts)
      for (size_t filled = 0; filled < part.iov_len && !input_.empty();) {
        auto count
          = input_.front().copy(static_cast<char*>(part.iov_base) + filled,
                                part.iov_len - filled, offset_);
        filled += count;
        total += count;
        offset_ += count;
        if (offset_ == input_.front().size()) {
          input_.pop_front();
          offset_ = 0;
        }
      }
    return total;
  }

private:
  std::function<void(std::string)> send_;
  std::deque<std::string> input_;
  /// The part of the first string in `input_` that was read.
  size_t offset_ = 0;
};

/// Runs a `session_protocol` between the application's socket and the current
/// connection and relay. Private members are used only on the thread that calls
/// `run`.
class session_driver {
public:
  session_driver(int application, session_settings settings)
    : application_(application), settings_(std::move(settings)) {
    if (settings_.relay) {
      relay_ = std::make_unique<relay_stream>(settings_.relay->send);
      protocol_.select(session_route::relay);
    }
    if (settings_.target)
      reconnector_.emplace(
        io_, *settings_.target,
        relay_ ? relayed_redial_interval_max : redial_interval_max,
        reconnector::events{
          .needed = [this] { return !connection_ || stalled(); },
          .connected
          = [this](auto x) { use(std::move(x), /*is_dialed_here=*/true); },
          .port_closed = [this] { suspect_peer_exit(); },
          .rejected =
            [this] {
              // Without a relay, a rejection is final. With one, the listener
              // may belong to another incarnation of the peer, so keep trying.
              if (!relay_)
                end();
            }});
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
    boost::asio::post(io_, [this, accepted = std::move(connection)]() mutable {
      use(std::move(accepted), /*is_dialed_here=*/false);
    });
  }

  void receive_relayed(std::string bytes) {
    boost::asio::post(io_, [this, input = std::move(bytes)]() mutable {
      if (ended || !relay_)
        return;
      relay_->add_input(std::move(input));
      hear_peer_on_relay();
      schedule_transfer();
    });
  }

  std::atomic<bool> ended{false};
  std::atomic<bool> connected{false};
  std::atomic<uint64_t> retransmissions{0};
  std::atomic<size_t> withheld_bytes{0};

private:
  using clock = std::chrono::steady_clock;

  // -- moving data ------------------------------------------------------------

  void schedule_transfer() {
    if (!std::exchange(transfer_scheduled_, true))
      boost::asio::post(io_, [this] { transfer(); });
  }

  /// Moves one segment at each stage, and repeats while anything moves. It
  /// repeats through the event loop, so that timers run in between.
  void transfer() {
    transfer_scheduled_ = false;
    auto progress = !ended && exchange_segments();
    if (protocol_.deliver(application_) || progress)
      schedule_transfer();
    else if (ended && !protocol_.has_undelivered())
      io_.stop();
    else
      wait_for_sockets();
  }

  bool exchange_segments() {
    auto progress = protocol_.collect(application_);
    if (connection_) {
      auto has_segment = protocol_.receive(*connection_);
      if (has_segment || protocol_.partial_input_bytes() > withheld_bytes)
        silent_ticks_ = 0;
      progress |= has_segment;
      progress |= protocol_.transmit(*connection_);
    }
    if (relay_) {
      progress |= protocol_.receive(*relay_, session_route::relay);
      progress |= protocol_.transmit(*relay_, session_route::relay);
    }
    withheld_bytes = protocol_.partial_input_bytes();
    if (protocol_.peer_closed())
      end();
    else if (connection_ && protocol_.connection_lost())
      lose_connection();
    return progress;
  }

  void wait_for_sockets() {
    auto ready = [this] { schedule_transfer(); };
    if (protocol_.has_undelivered())
      application_watch_.when(socket_watch::writable, ready);
    if (!ended && protocol_.can_collect())
      application_watch_.when(socket_watch::readable, ready);
    if (!connection_)
      return;
    connection_watch_->when(socket_watch::readable, ready);
    if (protocol_.has_partial_output() || connection_->unsent())
      connection_watch_->when(socket_watch::writable, ready);
  }

  // -- replacing the connection -----------------------------------------------

  /// Runs `ticks_per_stall` times per stall timeout: reviews the route, redials
  /// if the connection has stalled, and sends keepalives.
  void tick() {
    if (ended)
      return;
    keepalive_timer_.after(settings_.stall_timeout / ticks_per_stall,
                           [this] { tick(); });
    if (connection_)
      retransmissions = earlier_retransmissions_
                        + tcp_status_of(connection_->handle()).retransmissions;
    silent_ticks_ = std::min(silent_ticks_, ticks_per_stall) + 1;
    if (first_relayed_at_)
      choose_route();
    // Dial if the connection is missing or has stalled. With a relay, wait
    // until the peer has been heard there, because it refuses connections until
    // its own end of the session exists. Without a relay, `lose_connection` has
    // already started dialing for a lost connection.
    if (reconnector_ && (relay_ ? first_relayed_at_.has_value() : !!connection_)
        && (!connection_ || stalled()))
      reconnector_->start();
    protocol_.keep_alive(session_route::direct);
    if (relay_ && routes_.probes())
      protocol_.keep_alive(session_route::relay);
    schedule_transfer();
  }

  /// Whether the direct route has carried nothing for the stall timeout, or TCP
  /// keeps backing off.
  bool stalled() const {
    if (!connection_)
      return clock::now() - lost_at_ > settings_.stall_timeout;
    auto status = tcp_status_of(connection_->handle());
    // On a thin, full link, TCP needs several long round trips to repair a
    // loss. A new connection would only discard the data that is on its way.
    constexpr int repair_round_trips = 8;
    return status.silent_for > std::max<std::chrono::nanoseconds>(
             settings_.stall_timeout, repair_round_trips * status.round_trip)
           || status.backoff >= connection_stall_backoff;
  }

  /// Whether this end redials at once. With a relay both ends dial, but the
  /// other end waits for its next tick.
  bool dials_first() const { return !relay_ || settings_.relay->dials_first; }

  /// Continues the session on a new direct connection.
  void use(std::unique_ptr<byte_stream> connection, bool is_dialed_here) {
    if (ended)
      return;
    // If both ends dialed at once, they must keep the same connection: the one
    // from the end that dials first, unless it has stalled.
    auto is_preferred = !relay_ || is_dialed_here == dials_first();
    if (connection_ && is_preferred_ && !is_preferred && !stalled())
      return reset_on_close(connection->handle());
    if (reconnector_ && !connection_ && connected_at_)
      log("note", fmt::format("reconnected after {} ms",
                              (clock::now() - lost_at_) / 1ms));
    drop_connection();
    is_preferred_ = is_preferred;
    if (!connected_at_)
      silent_ticks_ = 0;
    connected_at_ = clock::now();
    connection_ = std::move(connection);
    connection_watch_.emplace(io_, connection_->handle());
    connected = true;
    resume_timer_.cancel();
    peer_exit_timer_.cancel();
    // The old connection may have lost any segment that is not acknowledged.
    protocol_.rewind();
    if (relay_) {
      routes_.connected();
      apply_route();
    }
    schedule_transfer();
  }

  void lose_connection() {
    auto peer_closed = tcp_status_of(connection_->handle()).peer_closed;
    drop_connection();
    lost_at_ = clock::now();
    expire_after(resume_timer_, resume_timeout);
    if (peer_closed)
      suspect_peer_exit();
    if (reconnector_ && dials_first())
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

  // -- choosing the route -----------------------------------------------------

  /// Handles the arrival of relayed bytes. The first ones show that the peer's
  /// end exists and can be dialed. Later ones may be the probes that this end
  /// awaits before it moves to the relay.
  void hear_peer_on_relay() {
    last_relayed_at_ = clock::now();
    if (!first_relayed_at_) {
      first_relayed_at_ = last_relayed_at_;
      if (!connection_ && dials_first())
        reconnector_->start();
    } else if (routes_.probes() && !routes_.uses_relay()) {
      choose_route();
    }
  }

  void choose_route() {
    auto now = clock::now();
    auto peer_probes = now - last_relayed_at_ < settings_.stall_timeout;
    routes_.update(now, direct_route_fails(now, peer_probes), peer_probes);
    apply_route();
  }

  /// Whether the direct route should count as failing; see `route_selector`.
  /// @param peer_probes whether the peer was recently heard through the relay
  bool direct_route_fails(clock::time_point now, bool peer_probes) const {
    if (!connected_at_)
      return now - *first_relayed_at_ > first_connection_timeout;
    // Ticks exclude the time during which this process is suspended, and keep
    // counting while one connection after another fails.
    auto is_silent = silent_ticks_ > ticks_per_stall;
    if (!connection_)
      return is_silent || routes_.probes();
    // A new connection is too young to have stalled, but it proves nothing
    // until a segment arrives on it.
    if (is_silent && now - *connected_at_ < settings_.stall_timeout)
      return true;
    // If only this end's packets are lost, the peer notices it first.
    return stalled()
           || (peer_probes && tcp_status_of(connection_->handle()).backoff > 0);
  }

  /// Sends on the selected route, and reports when it is found to be cut or
  /// works again. A session that has only just begun on the relay reports
  /// nothing.
  void apply_route() {
    protocol_.select(routes_.uses_relay() ? session_route::relay
                                          : session_route::direct);
    auto is_cut = routes_.is_cut();
    if ((is_cut || !routes_.uses_relay())
        && std::exchange(reported_cut_, is_cut) != is_cut)
      settings_.relay->report(is_cut);
  }

  // -- ending -----------------------------------------------------------------

  /// Called when the peer has closed its connection or port. A proxy or
  /// firewall can cause the same symptoms as an exit, so it gets a moment to
  /// reconnect.
  void suspect_peer_exit() {
    if (!connection_)
      expire_after(peer_exit_timer_, peer_exit_timeout);
  }

  void expire_after(scoped_timer& timer, std::chrono::nanoseconds delay) {
    if (settings_.expiry == session_expiry::timeout && !timer.pending())
      timer.after(delay, [this] { end(); });
  }

  /// Ends the session after the application has closed its stream. The
  /// remaining data gets a moment to reach the peer, unless the connection has
  /// stalled.
  void linger() {
    linger_timer_.after(stalled() ? 0s : linger_timeout, [this] { end(); });
  }

  void end() {
    ended = true;
    reconnector_.reset();
    drop_connection();
    schedule_transfer();
  }

  void log(std::string_view severity, std::string_view text) const {
    print_diagnostic("{}: session with host {}: {}\n", severity, settings_.peer,
                     text);
  }

  plain_stream application_;
  session_settings settings_;
  session_protocol protocol_;
  boost::asio::io_context io_{1};
  socket_watch application_watch_{io_, application_.handle()};
  std::unique_ptr<byte_stream> connection_;
  std::optional<socket_watch> connection_watch_;
  std::optional<reconnector> reconnector_;
  /// Whether the end that dials first has dialed `connection_`.
  bool is_preferred_ = false;
  /// When the latest connection was made.
  std::optional<clock::time_point> connected_at_;
  /// Ticks since bytes arrived on a direct connection.
  int silent_ticks_ = 0;
  std::unique_ptr<relay_stream> relay_;
  route_selector routes_;
  std::optional<bool> reported_cut_;
  /// When bytes arrived through the relay.
  std::optional<clock::time_point> first_relayed_at_;
  clock::time_point last_relayed_at_{};
  scoped_timer keepalive_timer_{io_};
  scoped_timer resume_timer_{io_};
  scoped_timer peer_exit_timer_{io_};
  scoped_timer linger_timer_{io_};
  clock::time_point lost_at_{};
  uint64_t earlier_retransmissions_ = 0;
  bool transfer_scheduled_ = false;
};

bool session_handle::ended() const {
  auto driver = driver_.lock();
  return driver == nullptr || driver->ended;
}

bool session_handle::connected() const {
  auto driver = driver_.lock();
  return driver != nullptr && driver->connected;
}

void session_handle::attach(std::unique_ptr<byte_stream> connection) const {
  if (auto driver = driver_.lock())
    driver->attach(std::move(connection));
}

void session_handle::receive_relayed(std::string bytes) const {
  if (auto driver = driver_.lock())
    driver->receive_relayed(std::move(bytes));
}

session_stream::session_stream(session_settings settings)
  : peer_(settings.peer), peer_address_(settings.address) {
  try {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
      throw std::system_error(errno, std::generic_category());
    socket_.emplace(ends[0]);
    driver_ = std::make_shared<session_driver>(ends[1], std::move(settings));
    thread_ = std::thread{[this] { driver_->run(); }};
  } catch (const std::runtime_error& e) {
    throw error(fmt::format("cannot start a session: {}", e.what()));
  }
}

session_stream::~session_stream() {
  ::shutdown(handle(), SHUT_RDWR);
  thread_.join();
}

bool session_stream::connected() const noexcept {
  return driver_->connected;
}

size_t session_stream::withheld_bytes() const noexcept {
  return driver_->withheld_bytes;
}

uint64_t session_stream::retransmissions() const noexcept {
  return driver_->retransmissions;
}

} // namespace caps
