#pragma once

#include "runtime/cluster/control/child_process.hpp"
#include "runtime/cluster/control/member_files.hpp"
#include "runtime/cluster/control/standby_line.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace caps {

/// The head's handle to a standby that is its own child process.
class local_standby final : public standby_line {
public:
  /// @param talk the log replication stream
  /// @param files the socket for passing the workers' descriptors
  local_standby(child_process process, std::unique_ptr<byte_stream> talk,
                unique_fd files);

  /// Passes a worker's descriptors to the standby.
  void give(size_t process, const member_files& files);

  std::string name() const override;
  bool tell(const chronicle& x) override;
  bool ready() override;
  std::optional<std::string> loss() override;
  void finish() override;

private:
  bool send_fds();

  std::mutex mutex_;
  child_process process_;
  standby_talk talk_;
  unique_fd files_;
  /// What is still to be sent, each with its number.
  std::deque<std::pair<uint32_t, unique_fd>> waiting_;
};

} // namespace caps
