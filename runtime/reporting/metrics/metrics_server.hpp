#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace caps {

/// Serves Prometheus metrics at `GET /metrics` on the loopback interface, from
/// a dedicated thread.
class metrics_server {
public:
  /// @param port 0 selects a free port
  /// @param text returns the response body; called on the server thread
  /// @throws error if the port cannot be bound
  metrics_server(uint16_t port, std::function<std::string()> text);
  ~metrics_server();

  metrics_server(const metrics_server&) = delete;
  metrics_server& operator=(const metrics_server&) = delete;

  uint16_t port() const noexcept;

private:
  class listener;

  std::unique_ptr<listener> listener_;
};

} // namespace caps
