#pragma once

#include <array>
#include <cstddef>
#include <semaphore>
#include <thread>
#include <vector>

namespace caps::bench {

/// Selects the transport: a Unix socket between processes, or TCP between
/// hosts.
enum class between { processes, hosts };

/// Two ends of a Unix socket.
std::array<int, 2> socket_pair();

/// Returns both ends of a non-blocking loopback TCP connection.
std::array<int, 2> tcp_pair();

/// Baseline transfer between two threads with plain `send` and `recv`. The
/// receiver echoes the data if `answers` is set.
class plain_ping_pong {
public:
  plain_ping_pong(between what, size_t bytes, bool answers);
  ~plain_ping_pong();

  plain_ping_pong(const plain_ping_pong&) = delete;
  plain_ping_pong& operator=(const plain_ping_pong&) = delete;

  void operator()();

private:
  std::array<int, 2> sockets_;
  std::vector<std::byte> data_;
  bool answers_;
  std::binary_semaphore done_{0};
  std::thread thread_;
};

} // namespace caps::bench
