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

/// What the next head of a run begins with.
struct inheritance {
  /// What the one before has told.
  std::unique_ptr<chronicle> told = std::make_unique<chronicle>();
  /// What leads to each process of the run; empty if they are on other hosts.
  std::vector<member_files> files;
};

/// Listens at the side of a run's head, in a thread of its own, until that is
/// gone. A head that has only fallen silent, and is on this machine, is ended
/// for good.
class standby_post {
public:
  /// Throws `error` if a head on another host does not answer.
  ///
  /// @param interrupted becomes true when this process is to end
  standby_post(const launch_spec& order, const std::atomic<bool>& interrupted);

  /// This process could take over at once. Waits until it has to, and returns
  /// what it begins with; nothing if the run is over first. Throws `error` if
  /// the head is gone before it has said enough. Called once.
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
