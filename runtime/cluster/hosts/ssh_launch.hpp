#pragma once

#include "runtime/cluster/hosts/hosts_file.hpp"

#include <string>
#include <vector>

#include <sys/types.h>

namespace caps {

/// A local command, such as ssh, that runs in the background during a run. Its
/// output goes to standard error, and the destructor terminates it.
class background_command {
public:
  /// @throws error if the command cannot be started
  explicit background_command(const std::vector<std::string>& words);
  ~background_command();

  background_command(background_command&& other) noexcept;
  background_command& operator=(background_command&&) = delete;

  /// Whether the command has exited.
  bool ended();

  /// Waits for the command to exit, up to the given timeout.
  void wait(std::chrono::milliseconds patience);

private:
  pid_t pid_ = -1;
};

/// Returns the argument vector that starts `join` on a host over ssh.
/// @param token enrolls the host if it has no identity yet
std::vector<std::string> ssh_command(const hosts_file& hosts,
                                     const host_entry& host,
                                     const std::string& token);

} // namespace caps
