#include "runtime/cluster/control/adopted_member.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <utility>

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace caps {

namespace {

/// Returns the PID behind a pidfd; -1 if the process no longer exists.
pid_t pid_of(int process) {
  std::ifstream in{fmt::format("/proc/self/fdinfo/{}", process)};
  for (std::string word; in >> word;)
    if (word == "Pid:") {
      pid_t result = -1;
      in >> result;
      return result;
    }
  return -1;
}

} // namespace

unique_fd open_pidfd(pid_t pid) {
  unique_fd result{static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))};
  if (!result)
    throw error(
      fmt::format("cannot watch process {}: {}", pid, std::strerror(errno)));
  return result;
}

bool has_ended(int process, std::chrono::milliseconds timeout) {
  pollfd what{process, POLLIN, 0};
  return ::poll(&what, 1, static_cast<int>(timeout.count())) > 0;
}

void kill_process(int process) {
  ::syscall(SYS_pidfd_send_signal, process, SIGKILL, nullptr, 0);
}

adopted_member::adopted_member(std::string name, const member_files& files,
                               failure_detector allowed)
  : name_(std::move(name)), pidfd_(files[member_files::itself].get()),
    pid_(pid_of(pidfd_)), pulse_(::dup(files[member_files::heartbeat_fd].get()),
                                 {}, std::move(allowed)) {}

std::optional<std::string> adopted_member::loss() {
  if (has_ended(pidfd_))
    return fmt::format("(pid {}) exited", pid_);
  if (!pulse_.lost())
    return std::nullopt;
  // Kill the process so that it cannot resume after being declared lost.
  kill_process(pidfd_);
  return fmt::format(
    "(pid {}) sent no heartbeat for {:.2g} s", pid_,
    std::chrono::duration<double>{pulse_.silent_for()}.count());
}

void adopted_member::finish(std::chrono::milliseconds grace) {
  if (!has_ended(pidfd_, grace))
    kill_process(pidfd_);
}

} // namespace caps
