// A timeout that counts only the time in which the awaited work is idle.

#include "runtime/os/idle_timeout.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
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
