#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include <unistd.h>

// Measures the memory of a run's processes through /proc, for its summary and
// for the estimate of its resources.

namespace caps {

/// Resident bytes by kind of page.
struct resident_memory {
  int64_t anonymous = 0;
  int64_t file = 0;
  int64_t shared = 0;
};

/// Returns zeros if the process has exited.
resident_memory resident_memory_of(pid_t pid);

/// Largest resident memory of a process so far, in bytes.
uint64_t peak_memory_bytes(pid_t pid = getpid());

/// Returns a process and its descendants.
std::set<pid_t> process_tree_of(pid_t root);

/// Returns this process and its descendants. Their Python executors and the
/// `python_fork_server` count as descendants, whoever has started the server.
std::set<pid_t> own_process_tree();

/// Returns the Python executors in `own_process_tree`, and their descendants.
std::set<pid_t> python_executor_processes();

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

  /// Records the peak that another host reports. Its highest report counts.
  void add_host(size_t host, uint64_t peak_bytes);

  /// Returns the sum of the peaks of all hosts, in bytes.
  uint64_t peak_bytes() const;

private:
  struct process_usage {
    resident_memory pss;
    /// At the time of `pss`.
    resident_memory rss;
    /// A Python executor maps shared pages several times, and its RSS counts
    /// each.
    bool is_this_program = false;
  };

  using process_map = std::map<pid_t, process_usage>;

  static process_usage read_usage(pid_t pid);

  void sample_until(const std::stop_token& stop);
  void update_peak(const process_map& all);

  mutable std::mutex mutex_;
  uint64_t peak_ = 0;
  std::map<size_t, uint64_t> hosts_;
  std::jthread thread_;
};

} // namespace caps
