#pragma once

#include <array>
#include <cstddef>
#include <semaphore>
#include <thread>
#include <vector>

namespace caps::bench {

/// Between what two ends are.
enum class between { processes, hosts };

/// Two ends of a Unix socket.
std::array<int, 2> socket_pair();

/// Two ends of a connection over TCP on loopback, which do not wait.
std::array<int, 2> tcp_pair();

/// Two ends with nothing but send and recv, each with its thread: one sends
/// bytes, the other sends them back or not.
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
