// Helpers for asynchronous sockets and timers, on top of Boost.Asio.

#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <array>
#include <chrono>
#include <functional>
#include <memory>

namespace caps {

// Socket waits and timers whose callbacks may safely refer to their owner. Asio
// still runs a handler that was queued before its operation was canceled. These
// two classes drop such a handler once they are destroyed.

/// Waits asynchronously for a socket that another object owns. Must be
/// destroyed before that socket is closed.
class socket_watch {
public:
  using descriptor = boost::asio::posix::stream_descriptor;

  static constexpr auto readable = descriptor::wait_read;
  static constexpr auto writable = descriptor::wait_write;
  static constexpr auto hung_up = descriptor::wait_error;

  socket_watch(boost::asio::io_context& io, int socket) : socket_(io, socket) {}
  ~socket_watch() { socket_.release(); }

  /// Calls `f` once, unless another callback is already waiting for `event`.
  void when(descriptor::wait_type event, std::function<void()> f);

private:
  descriptor socket_;
  /// Whether a wait is pending, for each `wait_type`.
  std::shared_ptr<std::array<bool, 3>> waiting_
    = std::make_shared<std::array<bool, 3>>();
};

/// A one-shot timer.
class scoped_timer {
public:
  explicit scoped_timer(boost::asio::io_context& io) : timer_(io) {}

  /// Calls `f` after `delay`, instead of any earlier callback.
  void after(std::chrono::nanoseconds delay, std::function<void()> f);

  void cancel() noexcept { callback_.reset(); }

  bool pending() const noexcept { return callback_ != nullptr; }

private:
  boost::asio::steady_timer timer_;
  std::shared_ptr<std::function<void()>> callback_;
};

/// For wrapping an open socket of either IP version, which Asio does not check.
inline const auto any_protocol = boost::asio::ip::tcp::v6();

/// Detaches a connected socket from Asio. Returns a non-blocking descriptor
/// with TCP_NODELAY and close-on-exec, which the caller must close.
int release_connection(boost::asio::ip::tcp::socket& socket);

} // namespace caps
