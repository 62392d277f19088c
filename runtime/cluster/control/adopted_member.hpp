#pragma once

#include "runtime/cluster/control/member_files.hpp"
#include "runtime/cluster/control/process_group.hpp"
#include "runtime/os/heartbeat.hpp"

#include <chrono>
#include <optional>
#include <string>

#include <sys/types.h>

namespace caps {

/// A local worker process adopted from the previous head after failover. It is
/// not a child of this process, so its exit code is unavailable.
class adopted_member final : public group_member {
public:
  /// @param files owned by the caller; must outlive this object
  adopted_member(std::string name, const member_files& files,
                 failure_detector allowed);

  std::string name() const override { return name_; }
  std::optional<int64_t> pid() const override { return pid_; }
  std::optional<std::string> loss() override;
  std::chrono::nanoseconds silent_for() const override {
    return pulse_.silent_for();
  }
  void finish(std::chrono::milliseconds grace) override;

private:
  std::string name_;
  int pidfd_;
  pid_t pid_;
  heartbeat pulse_;
};

/// Opens a pidfd, used to wait for a process or to kill it.
/// @throws error if the process does not exist
unique_fd open_pidfd(pid_t pid);

/// Whether the process behind a pidfd exits within the given timeout.
bool has_ended(int process, std::chrono::milliseconds timeout = {});

void kill_process(int process);

} // namespace caps
