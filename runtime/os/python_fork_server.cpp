// Remembers how to reach the Python fork server, and tells child processes
// through an environment variable. The server has imported PyTorch and forks
// executors, the processes that run the user's Python code. It is started
// elsewhere; see caps_runtime/_executor/process/fork_server.py for its code.

#include "runtime/os/python_fork_server.hpp"

#include <fmt/format.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>

#include <sys/stat.h>

namespace caps {

namespace {

/// Not guarded by a mutex, which could be locked when this process forks.
std::atomic<python_fork_server> started_fork_server;
static_assert(decltype(started_fork_server)::is_always_lock_free);

/// Returns 0 unless `file` is a socket.
ino_t socket_inode(int file) {
  struct stat status{};
  return ::fstat(file, &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino
                                                                 : 0;
}

/// Executors must not escape from a sandbox that was entered, or regain
/// privileges that were dropped, after the server had started. The kernel
/// shows the namespaces of a process only to its own user.
bool has_own_user_and_namespaces(pid_t pid) {
  for (const auto* name : {"ns/mnt", "ns/net", "ns/pid", "ns/user"}) {
    struct stat own{}, other{};
    if (::stat(fmt::format("/proc/self/{}", name).c_str(), &own) != 0
        || ::stat(fmt::format("/proc/{}/{}", pid, name).c_str(), &other) != 0
        || own.st_ino != other.st_ino)
      return false;
  }
  return true;
}

/// Returns the server that the environment variable names. The variable also
/// reaches processes that did not inherit the socket, where the descriptor's
/// number may denote another file, so the inode must match too.
std::optional<python_fork_server> inherited_fork_server() {
  const auto* text = std::getenv(python_fork_server::variable);
  python_fork_server result;
  unsigned long inode = 0;
  if (text == nullptr
      || std::sscanf(text, "%d,%lu,%d", &result.socket, &inode, &result.pid)
           != 3
      || inode == 0 || inode != socket_inode(result.socket)
      || !has_own_user_and_namespaces(result.pid))
    return std::nullopt;
  return result;
}

} // namespace

std::string python_fork_server::environment_entry() const {
  return fmt::format("{}={},{},{}", variable, socket, socket_inode(socket),
                     pid);
}

std::optional<python_fork_server> current_python_fork_server() {
  if (auto started = started_fork_server.load(); started.socket >= 0)
    return started;
  return inherited_fork_server();
}

void set_python_fork_server(const python_fork_server& server) {
  started_fork_server = server;
}

} // namespace caps
