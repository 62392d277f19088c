#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <set>

#include <sys/types.h>

namespace caps {

/// Whether a thread of these processes, other than the caller, is computing or
/// waiting for a core or a disk. A stopped or deadlocked process is not.
bool is_any_process_busy(const std::set<pid_t>& processes);

/// Returns the CPU time that these processes have used, in clock ticks of
/// usually 10 ms. The value also grows for work that is rarely found busy, such
/// as a slow download. A process that no longer exists counts as zero.
/// `executor_channel` uses this function to detect progress; `idle_timeout`
/// does not.
uint64_t cpu_ticks_of(const std::set<pid_t>& processes);

/// A timeout that counts only the time in which the awaited work is idle. It
/// therefore expires for a deadlocked process, but not for a slow one. It
/// limits the waits for a fork server's reply and for processes to exit after a
/// run.
class idle_timeout {
public:
  /// @param is_busy is sampled up to ten times per second; null for never
  idle_timeout(std::chrono::nanoseconds limit, std::function<bool()> is_busy);

  /// Call this at least every `sample_interval`. A longer gap, as when this
  /// process is suspended, counts as one interval.
  bool has_expired();

  static constexpr std::chrono::milliseconds sample_interval{100};

private:
  std::chrono::nanoseconds left_;
  std::function<bool()> is_busy_;
  std::chrono::steady_clock::time_point sampled_at_
    = std::chrono::steady_clock::now();
};

} // namespace caps
