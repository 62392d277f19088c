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

/// One on this machine, which the head has started.
class local_standby final : public standby_line {
public:
  /// @param talk over which it hears of the run
  /// @param files over which it is sent what leads to the processes
  local_standby(child_process process, std::unique_ptr<byte_stream> talk,
                unique_fd files);

  /// Hands over what leads to a process of the run.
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
