#pragma once

#include "runtime/reporting/metrics/live_status_tracker.hpp"

#include <cstdint>
#include <functional>
#include <memory>

namespace caps {

/// Serves Prometheus metrics at `GET /metrics` on the loopback interface, from
/// a dedicated thread.
class metrics_server {
public:
  /// @param port 0 selects a free port
  /// @param status called on the server thread for each scrape
  /// @throws error if the port cannot be bound
  metrics_server(uint16_t port, std::function<live_status()> status);
  ~metrics_server();

  metrics_server(const metrics_server&) = delete;
  metrics_server& operator=(const metrics_server&) = delete;

  uint16_t port() const;

private:
  class impl;

  std::unique_ptr<impl> impl_;
};

} // namespace caps
