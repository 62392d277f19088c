// The service behind `caps_runtime join`. It offers this host to a head, the
// process that coordinates runs.

#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/transport/socket.hpp"

#include "messages/base/errors.hpp"
#include <atomic>
#include <chrono>
#include <filesystem>

namespace caps {

class leader_watch;

/// Configuration of the service on a joined host (`caps_runtime join`).
struct host_service_settings {
  endpoint head;
  /// If not null, the service follows the elected head instead of `head`.
  const leader_watch* election = nullptr;
  /// The directory with this host's key and certificates.
  std::filesystem::path identity;
  /// Address on which this host's processes accept peers; port 0 selects a free
  /// port.
  endpoint listen{"::", 0};
  /// Directory for this host's recording files until the head collects them.
  std::filesystem::path recordings = ".";
  /// What a run may read and execute; the default trusts the head.
  host_policy policy{};
  /// Compute threads per run.
  size_t threads = 1;
  /// Exit after the first run or, with `election`, once the run has finished.
  bool once = false;
  /// Time without an answer of the head after which the service gives up its
  /// first connection; 0 waits forever.
  std::chrono::nanoseconds connect_timeout{0};
  const std::atomic<bool>* interrupted = nullptr;
};

/// Connects to a head and launches a node process for each of its runs, until
/// interrupted. Logs to standard error.
/// @returns with `once`, the outcome of the run, or `lost` if the head did not
///   report an outcome; otherwise, and after leaving a run, success
/// @throws error if the service cannot start, or its certificate is revoked
exit_code serve_runs(const host_service_settings& settings);

} // namespace caps
