// Forces the process to exit if teardown after a run takes too long, typically
// because an actor system waits for threads or connections. Each process of a
// real-clock run arms one when the run ends. The forced exit keeps the run's
// own exit code.

#include "runtime/os/shutdown_watchdog.hpp"

#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <cstdio>

#include "runtime/os/idle_timeout.hpp"
#include "runtime/os/memory_meter.hpp"
#include <unistd.h>

namespace caps {

shutdown_watchdog::shutdown_watchdog(std::chrono::milliseconds limit)
  : limit_(limit),
    thread_([this](const std::stop_token& stop) { watch(stop); }) {}

void shutdown_watchdog::arm(exit_code code, const std::string& text) {
  {
    std::lock_guard lock{mutex_};
    pending_exit_ = {code, text};
  }
  changed_.notify_all();
}

void shutdown_watchdog::watch(const std::stop_token& stop) {
  std::unique_lock lock{mutex_};
  if (!changed_.wait(lock, stop, [this] { return pending_exit_.has_value(); }))
    return;
  // After a failure or an interrupt, a busy thread may be in an endless loop.
  idle_timeout timeout{limit_, [this] {
                         return pending_exit_->code == exit_code::success
                                && is_any_process_busy(own_process_tree());
                       }};
  while (!timeout.has_expired())
    if (changed_.wait_for(lock, stop, idle_timeout::sample_interval,
                          [&] { return stop.stop_requested(); }))
      return;
  auto text = fmt::format("the run has ended, but its actors did not shut down "
                          "within {} s; forcing exit\n",
                          std::chrono::duration<double>{limit_}.count());
  if (!pending_exit_->text.empty())
    text = fmt::format("error: {}\n{}", pending_exit_->text, text);
  print_diagnostic("{}", text);
  std::fflush(stdout);
  ::_exit(static_cast<int>(pending_exit_->code));
}

} // namespace caps
