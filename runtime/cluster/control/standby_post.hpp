#pragma once

#include "runtime/cluster/control/launch_spec.hpp"
#include "runtime/cluster/control/member_files.hpp"
#include "runtime/cluster/failover/chronicle.hpp"
#include "runtime/cluster/transport/letterbox.hpp"
#include "runtime/os/heartbeat.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

namespace caps {

/// The state from which a standby takes over as head.
struct inheritance {
  /// The log replicated from the previous head.
  std::unique_ptr<chronicle> told = std::make_unique<chronicle>();
  /// The descriptors of each local worker; empty in a run on several hosts.
  std::vector<member_files> files;
};

/// The standby's side of failover: receives the replicated log on a background
/// thread until the head fails. Kills a local head whose heartbeat times out,
/// to prevent a split brain.
class standby_post {
public:
  /// Throws `error` if a head on another host does not answer.
  ///
  /// @param interrupted becomes true when this process is to end
  standby_post(const launch_spec& order, const std::atomic<bool>& interrupted);

  /// Reports readiness and blocks until the head fails. Returns `nullopt` if
  /// the run ends or is interrupted first. Throws `error` if the replicated
  /// state is incomplete. Call it once.
  std::optional<inheritance> wait();

private:
  using clock = std::chrono::steady_clock;

  void listen(const std::stop_token& stop);
  void say_ready();
  void take_files();
  void take_letters();
  void look_for_signs();

  const std::atomic<bool>& interrupted_;
  letterbox box_;
  unique_fd files_;
  /// None on another host.
  unique_fd head_;
  failure_detector allowed_;
  /// To a head on this machine.
  std::optional<heartbeat> pulse_;
  clock::time_point last_look_ = clock::now();
  clock::duration silent_{0};
  inheritance known_;
  bool over_ = false;
  bool gone_ = false;
  std::atomic<bool> ready_{false};
  bool said_ready_ = false;
  std::jthread thread_;
};

} // namespace caps
