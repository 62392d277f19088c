#pragma once

#include <optional>
#include <string>

#include <sys/types.h>

namespace caps {

/// A process that has imported PyTorch and forks Python executors on request;
/// see caps_runtime/_executor/process/fork_server.py. Its socket has no
/// address, so only the process that started it, and children that inherit the
/// socket, can reach it. It saves each executor the time to import PyTorch, and
/// is unrelated to forks of a run. This struct is only a handle: the bridge
/// starts the server when it needs its first executor.
struct python_fork_server {
  /// Tells a child about an inherited server, as "socket,inode,pid".
  static constexpr auto variable = "CAPS_FORK_SERVER";

  /// Stays open as long as this process lives.
  int socket = -1;
  pid_t pid = -1;

  /// Returns the "NAME=value" entry for a child that inherits `socket`.
  std::string environment_entry() const;
};

/// Returns the server that was set last, or else an inherited one. Thread-safe.
std::optional<python_fork_server> current_python_fork_server();

void set_python_fork_server(const python_fork_server& server);

} // namespace caps
