#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <thread>

#include <sys/types.h>

namespace caps {

/// Largest resident memory of this process so far, in bytes.
uint64_t peak_memory_bytes();

/// Tracks the peak of the resident memory of this process and its descendants,
/// counting shared pages once. Thread-safe.
///
/// Proportional set sizes (PSS) are exact, but the kernel walks all page tables
/// to compute them. A thread therefore reads them within 1% of a core, and
/// follows the changes in between with the cheap resident set sizes (RSS).
class memory_meter {
public:
  memory_meter();

  /// Measures now, and includes the result in the peak.
  void measure();

  /// Includes the peak of another host, which replaces a lower one.
  void add_host(size_t host, uint64_t peak_bytes);

  /// Returns the sum of the peaks of all hosts, in bytes.
  uint64_t peak_bytes() const;

private:
  /// Resident bytes by kind of page.
  struct usage {
    int64_t anonymous = 0;
    int64_t file = 0;
    int64_t shared = 0;
  };

  struct process_usage {
    usage pss;
    /// At the time of `pss`.
    usage rss;
  };

  using process_map = std::map<pid_t, process_usage>;

  static usage read_rss(pid_t pid);
  static process_usage read_usage(pid_t pid);

  void sample_until(const std::stop_token& stop);
  void update_peak(const process_map& all);

  mutable std::mutex mutex_;
  uint64_t peak_ = 0;
  std::map<size_t, uint64_t> hosts_;
  std::jthread thread_;
};

} // namespace caps
