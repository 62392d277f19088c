// A timeout that counts only the time in which the awaited work is idle. It
// therefore expires for a deadlocked process, but not for a slow one. The file
// also reads from /proc whether processes are busy, and their CPU time.

#include "runtime/os/idle_timeout.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>

#include <sys/syscall.h>
#include <unistd.h>

namespace caps {

namespace {

/// @param thread a directory in /proc/PID/task
bool is_thread_busy(const std::filesystem::path& thread) {
  std::string line;
  std::getline(std::ifstream{thread / "stat"}, line);
  // The state follows the name, which may contain parentheses; see proc(5).
  auto rest = line.substr(line.rfind(')') + 1);
  return rest.starts_with(" R") || rest.starts_with(" D");
}

} // namespace

bool is_any_process_busy(const std::set<pid_t>& processes) {
  auto caller = std::to_string(::syscall(SYS_gettid));
  for (auto pid : processes) {
    std::error_code exited;
    for (std::filesystem::directory_iterator
           i{fmt::format("/proc/{}/task", pid), exited},
         end;
         i != end; i.increment(exited))
      if (i->path().filename() != caller && is_thread_busy(i->path()))
        return true;
  }
  return false;
}

uint64_t cpu_ticks_of(const std::set<pid_t>& processes) {
  uint64_t total = 0;
  for (auto pid : processes) {
    std::string line;
    std::getline(std::ifstream{fmt::format("/proc/{}/stat", pid)}, line);
    // In proc(5), the name is field 2, and the two times are fields 14 and 15.
    std::istringstream columns{line.substr(line.rfind(')') + 1)};
    std::string skipped;
    for (int i = 3; i < 14; ++i)
      columns >> skipped;
    uint64_t user_ticks = 0, kernel_ticks = 0;
    columns >> user_ticks >> kernel_ticks;
    total += user_ticks + kernel_ticks;
  }
  return total;
}

idle_timeout::idle_timeout(std::chrono::nanoseconds limit,
                           std::function<bool()> is_busy)
  : left_(limit), is_busy_(std::move(is_busy)) {}

bool idle_timeout::has_expired() {
  if (auto now = std::chrono::steady_clock::now();
      now - sampled_at_ >= sample_interval) {
    sampled_at_ = now;
    if (!is_busy_ || !is_busy_())
      left_ -= sample_interval;
  }
  return left_.count() <= 0;
}

} // namespace caps
