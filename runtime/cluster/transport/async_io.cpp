// Helpers for asynchronous sockets and timers, on top of Boost.Asio. Asio still
// runs a handler that was queued before its operation was canceled. The weak
// pointers drop such a handler, so that a callback may refer to its owner.

#include "runtime/cluster/transport/async_io.hpp"

#include <fcntl.h>

namespace caps {

void socket_watch::when(descriptor::wait_type event, std::function<void()> f) {
  if (std::exchange(waiting_->at(event), true))
    return;
  socket_.async_wait(event, [weak = std::weak_ptr{waiting_}, event,
                             callback = std::move(f)](const auto&) {
    if (auto waiting = weak.lock()) {
      waiting->at(event) = false;
      callback();
    }
  });
}

void scoped_timer::after(std::chrono::nanoseconds delay,
                         std::function<void()> f) {
  callback_ = std::make_shared<std::function<void()>>(std::move(f));
  timer_.expires_after(delay);
  timer_.async_wait([this, weak = std::weak_ptr{callback_}](const auto&) {
    if (auto callback = weak.lock()) {
      callback_.reset();
      (*callback)();
    }
  });
}

int release_connection(boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code ignored; // the first read reports a failure
  socket.set_option(boost::asio::ip::tcp::no_delay{true}, ignored);
  socket.non_blocking(true, ignored);
  ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
  return socket.release();
}

} // namespace caps
