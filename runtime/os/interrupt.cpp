// Lets long operations stop when the user interrupts the command. The first
// SIGINT, SIGTERM or SIGHUP only sets a flag that they poll. A later SIGINT
// exits at once.

#include "runtime/os/interrupt.hpp"

#include "messages/base/errors.hpp"

#include <cerrno>
#include <csignal>
#include <unistd.h>

namespace caps {

namespace {

std::atomic<bool> interrupt_received{false};
std::atomic<bool> prints_interrupt_notice{false};
static_assert(std::atomic<bool>::is_always_lock_free,
              "must be safe to use in a signal handler");

extern "C" void on_interrupt(int signal) {
  if (interrupt_received.exchange(true)) {
    // The other signals can arrive several times for one cause: a parent's
    // death signal comes once per thread, and `timeout` also signals the whole
    // group.
    if (signal == SIGINT)
      _exit(static_cast<int>(exit_code::interrupted));
    return;
  }
  // Overwrites the progress bar.
  constexpr char text[] = "\r\x1b[Kinterrupted: saving results; press Ctrl-C "
                          "again to exit immediately\n";
  auto error = errno; // preserve for the interrupted code
  if (prints_interrupt_notice
      && write(STDERR_FILENO, text, sizeof text - 1) < 0)
    errno = error;
}

} // namespace

const std::atomic<bool>& watch_interrupts(bool print_notice) {
  prints_interrupt_notice = print_notice && isatty(STDERR_FILENO) != 0;
  std::signal(SIGINT, on_interrupt);
  std::signal(SIGTERM, on_interrupt);
  // Keep SIGHUP ignored under nohup.
  if (std::signal(SIGHUP, on_interrupt) == SIG_IGN)
    std::signal(SIGHUP, SIG_IGN);
  return interrupt_received;
}

void throw_if_interrupted(const std::atomic<bool>* flag) {
  if (flag != nullptr && *flag)
    throw error("interrupted", exit_code::interrupted);
}

} // namespace caps
