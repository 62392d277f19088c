#pragma once

#include "runtime/cluster/transport/socket.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <atomic>
#include <cstdint>
#include <thread>

namespace caps::test {

/// Forwards TCP connections to a local port and injects faults.
class tcp_proxy {
public:
  enum class fault { reset, close, black_hole };

  explicit tcp_proxy(uint16_t port);

  endpoint address() const { return {"127.0.0.1", port_of(listener_.get())}; }

  /// Breaks the connection that forwards the `count`th byte from now, counting
  /// both directions.
  void inject(fault kind, int64_t count = 1) {
    fault_ = kind;
    bytes_to_fault_ = count;
  }

  /// Destination of new connections; 0 resets them.
  std::atomic<uint16_t> target;
  /// Number of connections accepted so far.
  std::atomic<int> connections{0};

private:
  void accept(const std::stop_token& stop);
  void forward(const std::stop_token& stop, int client);
  /// Returns false if the connection ends or breaks.
  bool copy(int from, int to);

  std::atomic<fault> fault_{fault::reset};
  std::atomic<int64_t> bytes_to_fault_{0};
  unique_fd listener_{listen_on({"127.0.0.1", 0})};
  std::jthread thread_;
};

} // namespace caps::test
