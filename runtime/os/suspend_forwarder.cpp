// Suspends and resumes a child together with this process on Ctrl-Z. The
// terminal does not signal children in other process groups.

#include "runtime/os/suspend_forwarder.hpp"

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>

namespace caps {

namespace {

/// More entries than a run has local processes; 0 marks a free entry.
std::array<std::atomic<pid_t>, 1100> children{};
static_assert(std::atomic<pid_t>::is_always_lock_free,
              "must be safe to use in a signal handler");

void signal_children(int signal) {
  for (const auto& entry : children)
    if (auto child = entry.load(); child > 0)
      ::kill(child, signal);
}

extern "C" void on_stop(int) {
  auto error = errno; // preserve for the interrupted code
  signal_children(SIGSTOP);
  ::raise(SIGSTOP);
  signal_children(SIGCONT);
  errno = error;
}

} // namespace

suspend_forwarder::suspend_forwarder(pid_t child) {
  // Keep SIGTSTP ignored if it was.
  if (std::signal(SIGTSTP, on_stop) == SIG_IGN)
    std::signal(SIGTSTP, SIG_IGN);
  for (size_t i = 0; i < children.size(); ++i)
    if (pid_t free_entry = 0;
        children[i].compare_exchange_strong(free_entry, child)) {
      place_ = i;
      return;
    }
}

suspend_forwarder::~suspend_forwarder() {
  if (place_ != unregistered)
    children[place_] = 0;
}

} // namespace caps
