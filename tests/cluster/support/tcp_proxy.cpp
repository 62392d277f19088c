#include "tests/cluster/support/tcp_proxy.hpp"

#include <array>
#include <cerrno>
#include <chrono>
#include <vector>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

namespace caps::test {

using namespace std::chrono_literals;

tcp_proxy::tcp_proxy(uint16_t port)
  : target(port),
    thread_([this](const std::stop_token& stop) { accept(stop); }) {}

void tcp_proxy::accept(const std::stop_token& stop) {
  std::vector<std::jthread> threads;
  while (!stop.stop_requested()) {
    wait_for_socket(listener_.get(), false,
                    std::chrono::steady_clock::now() + 10ms);
    unique_fd client{::accept(listener_.get(), nullptr, nullptr)};
    if (!client)
      continue;
    int yes = 1;
    ::setsockopt(client.get(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    ++connections;
    threads.emplace_back([this, stop, x = std::move(client)] {
      try {
        forward(stop, x.get());
      } catch (const error&) {
        reset_on_close(x.get());
      }
    });
  }
}

void tcp_proxy::forward(const std::stop_token& stop, int client) {
  unique_fd server{
    connect_to({"127.0.0.1", target}, std::chrono::steady_clock::now() + 5s)};
  ::fcntl(server.get(), F_SETFL, 0); // blocking
  std::array<pollfd, 2> both{{{client, POLLIN, 0}, {server.get(), POLLIN, 0}}};
  while (!stop.stop_requested() && copy(client, server.get())
         && copy(server.get(), client))
    ::poll(both.data(), both.size(), 10);
  while (fault_ == fault::black_hole && !stop.stop_requested())
    std::this_thread::sleep_for(10ms);
  if (fault_ == fault::reset)
    for (const auto& x : both)
      reset_on_close(x.fd);
}

bool tcp_proxy::copy(int from, int to) {
  std::array<char, 65536> data;
  auto count = ::recv(from, data.data(), data.size(), MSG_DONTWAIT);
  if (count <= 0)
    return count < 0 && errno == EAGAIN;
  auto left = bytes_to_fault_.fetch_sub(count);
  auto breaks = left > 0 && left <= count;
  ::send(to, data.data(), static_cast<size_t>(breaks ? left - 1 : count),
         MSG_NOSIGNAL);
  return !breaks;
}

} // namespace caps::test
