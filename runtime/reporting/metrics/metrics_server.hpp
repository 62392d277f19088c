#pragma once

#include "runtime/reporting/metrics/live_status_tracker.hpp"

#include <prometheus/collectable.h>
#include <prometheus/exposer.h>

#include <cstdint>
#include <functional>
#include <memory>

namespace caps {

/// Exposes a run's live status to Prometheus at `GET /metrics` on the loopback
/// interface. Destruction waits up to 2 s for the server's threads.
class metrics_server {
public:
  /// @param port 0 selects a free port
  /// @param status called by server threads, once per scrape; must be
  /// thread-safe
  /// @throws error if the port cannot be bound
  metrics_server(uint16_t port, std::function<live_status()> status);

  uint16_t port() const;

private:
  std::shared_ptr<prometheus::Collectable> collector_;
  prometheus::Exposer exposer_;
};

} // namespace caps
