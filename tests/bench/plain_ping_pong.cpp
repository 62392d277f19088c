#include "tests/bench/plain_ping_pong.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/transport/socket.hpp"

#include <chrono>
#include <functional>
#include <span>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace caps::bench {

namespace {

void send_all(int socket, std::span<const std::byte> data) {
  while (!data.empty()) {
    auto count = ::send(socket, data.data(), data.size(), MSG_NOSIGNAL);
    if (count <= 0)
      throw error("the socket is closed");
    data = data.subspan(static_cast<size_t>(count));
  }
}

void receive_all(int socket, std::span<std::byte> data) {
  while (!data.empty()) {
    auto count = ::recv(socket, data.data(), data.size(), 0);
    if (count <= 0)
      throw error("the socket is closed");
    data = data.subspan(static_cast<size_t>(count));
  }
}

void make_blocking(const std::array<int, 2>& sockets) {
  for (auto x : sockets)
    ::fcntl(x, F_SETFL, 0);
}

/// Starts a thread that calls `f` until the socket is closed.
std::thread repeat(std::function<void()> f) {
  return std::thread{[f = std::move(f)] {
    try {
      for (;;)
        f();
    } catch (const error&) {
      return;
    }
  }};
}

void end(const std::array<int, 2>& sockets, std::thread& thread) {
  ::shutdown(sockets[0], SHUT_RDWR);
  thread.join();
  for (auto x : sockets)
    ::close(x);
}

} // namespace

std::array<int, 2> socket_pair() {
  std::array<int, 2> result{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, result.data()) != 0)
    throw error("cannot create a socket pair");
  return result;
}

std::array<int, 2> tcp_pair() {
  endpoint address{"127.0.0.1", 0};
  auto listener = listen_on(address);
  address.port = port_of(listener);
  auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{10};
  auto near = connect_to(address, deadline);
  if (!wait_for_socket(listener, false, deadline))
    throw error("timed out waiting for the loopback connection");
  auto far = ::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK);
  int yes = 1;
  ::setsockopt(far, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  ::close(listener);
  return {near, far};
}

plain_ping_pong::plain_ping_pong(between what, size_t bytes, bool answers)
  : sockets_(what == between::processes ? socket_pair() : tcp_pair()),
    data_(bytes), answers_(answers) {
  make_blocking(sockets_);
  thread_ = repeat([this, data = std::vector<std::byte>(bytes)]() mutable {
    receive_all(sockets_[1], data);
    if (answers_)
      send_all(sockets_[1], data);
    else
      done_.release();
  });
}

plain_ping_pong::~plain_ping_pong() {
  end(sockets_, thread_);
}

void plain_ping_pong::operator()() {
  send_all(sockets_[0], data_);
  if (answers_)
    receive_all(sockets_[0], data_);
  else
    done_.acquire();
}

} // namespace caps::bench
