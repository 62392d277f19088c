// Measures the memory of a run's processes through /proc, for its summary and
// for the estimate of its resources. Proportional set sizes (PSS) count shared
// pages once but are slow to read, so cheap resident set sizes (RSS) fill the
// time between them. The file also lists these processes. They include the
// Python executors, which descend from a fork server that may belong to another
// process.

#include "runtime/os/memory_meter.hpp"

#include "runtime/os/python_fork_server.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <system_error>
#include <utility>

namespace caps {

namespace {

/// Repeats a job at an interval, or less often if it would take more than 0.5%
/// of a core. The meter has two such jobs.
class sampling_schedule {
public:
  explicit sampling_schedule(std::chrono::milliseconds interval)
    : interval_(interval) {}

  template <class F>
  void run_if_due(F job) {
    if (std::chrono::steady_clock::now() < due_)
      return;
    auto before = cpu_time();
    job();
    due_ = std::chrono::steady_clock::now()
           + std::max(interval_, 200 * (cpu_time() - before));
  }

private:
  static std::chrono::nanoseconds cpu_time() {
    timespec spent{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &spent);
    return std::chrono::seconds{spent.tv_sec}
           + std::chrono::nanoseconds{spent.tv_nsec};
  }

  std::chrono::nanoseconds interval_;
  std::chrono::steady_clock::time_point due_{};
};

/// Reads the lines "Name: 12 kB" of a file in /proc/PID, as bytes by "Name:".
/// Empty if the process has exited.
std::map<std::string, int64_t> read_proc_sizes(pid_t pid, const char* file) {
  std::map<std::string, int64_t> result;
  std::ifstream in{fmt::format("/proc/{}/{}", pid, file)};
  for (std::string line; std::getline(in, line);)
    if (auto end = line.find(':') + 1; line.ends_with(" kB"))
      result[line.substr(0, end)] = 1024 * std::atoll(&line[end]);
  return result;
}

void add_process_tree(pid_t root, std::set<pid_t>& result) {
  if (!result.insert(root).second)
    return;
  std::set<pid_t> children;
  std::error_code exited;
  for (std::filesystem::directory_iterator
         i{fmt::format("/proc/{}/task", root), exited},
       end;
       i != end; i.increment(exited)) {
    std::ifstream in{i->path() / "children"};
    for (pid_t child = 0; in >> child;)
      children.insert(child);
  }
  for (auto child : children)
    add_process_tree(child, result);
}

/// Returns the parents of the Python executors of this process and its
/// descendants. The server may also work for other runs, so it names each
/// parent after its client.
std::vector<pid_t> executor_supervisors(const python_fork_server& server) {
  std::set<pid_t> clients, candidates;
  add_process_tree(getpid(), clients);
  add_process_tree(server.pid, candidates);
  std::vector<pid_t> result;
  for (auto pid : candidates) {
    constexpr std::string_view prefix = "caps:";
    std::string name;
    std::ifstream{fmt::format("/proc/{}/comm", pid)} >> name;
    if (name.starts_with(prefix)
        && clients.contains(std::atoi(&name[prefix.size()])))
      result.push_back(pid);
  }
  return result;
}

} // namespace

std::set<pid_t> process_tree_of(pid_t root) {
  std::set<pid_t> result;
  add_process_tree(root, result);
  return result;
}

std::set<pid_t> own_process_tree() {
  auto result = process_tree_of(getpid());
  if (auto server = current_python_fork_server())
    for (auto supervisor : executor_supervisors(*server)) {
      add_process_tree(supervisor, result);
      result.insert(server->pid);
    }
  return result;
}

std::set<pid_t> python_executor_processes() {
  std::set<pid_t> result;
  if (auto server = current_python_fork_server())
    for (auto supervisor : executor_supervisors(*server)) {
      add_process_tree(supervisor, result);
      result.erase(supervisor);
    }
  return result;
}

uint64_t peak_memory_bytes(pid_t pid) {
  // Unlike this value, `ru_maxrss` includes the parent's memory before `exec`.
  return static_cast<uint64_t>(read_proc_sizes(pid, "status")["VmHWM:"]);
}

memory_meter::memory_meter() {
  try {
    thread_
      = std::jthread{[this](const std::stop_token& x) { sample_until(x); }};
  } catch (const std::system_error&) {
    // `ensure_threads` reports the lack of threads.
  }
}

resident_memory resident_memory_of(pid_t pid) {
  auto sizes = read_proc_sizes(pid, "status");
  return {sizes["RssAnon:"], sizes["RssFile:"], sizes["RssShmem:"]};
}

memory_meter::process_usage memory_meter::read_usage(pid_t pid) {
  auto sizes = read_proc_sizes(pid, "smaps_rollup");
  auto rss = resident_memory_of(pid);
  std::error_code exited;
  auto is_this_program = std::filesystem::equivalent(
    fmt::format("/proc/{}/exe", pid), "/proc/self/exe", exited);
  if (!sizes.contains("Pss_Anon:")) // before Linux 5.3
    return {{rss.anonymous, 0, 0}, rss, is_this_program};
  // The process may have allocated memory between the two reads.
  rss.anonymous = sizes["Anonymous:"];
  return {{sizes["Pss_Anon:"], sizes["Pss_File:"], sizes["Pss_Shmem:"]},
          rss,
          is_this_program};
}

void memory_meter::sample_until(const std::stop_token& stop) {
  using namespace std::chrono_literals;
  constexpr auto rss_interval = 20ms;
  constexpr auto pss_interval = 200ms;
  sampling_schedule rss{rss_interval}, pss{pss_interval};
  std::set<pid_t> seen;
  process_map all;
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock{mutex};
  while (!stop.stop_requested()) {
    pss.run_if_due([&] {
      auto before = std::exchange(seen, own_process_tree());
      all.clear();
      // A process that has just been spawned reports its parent's memory.
      for (auto pid : seen)
        if (seen.size() > 1 && before.contains(pid))
          all[pid] = read_usage(pid);
    });
    rss.run_if_due([&] { update_peak(all); });
    never.wait_for(lock, stop, all.empty() ? pss_interval : rss_interval,
                   [] { return false; });
  }
}

void memory_meter::measure() {
  process_map all;
  if (auto tree = own_process_tree(); tree.size() > 1)
    for (auto pid : tree)
      all[pid] = read_usage(pid);
  update_peak(all);
}

void memory_meter::update_peak(const process_map& all) {
  resident_memory sum, largest;
  for (const auto& [pid, usage] : all) {
    auto now = resident_memory_of(pid);
    // The last exact value (PSS), plus the growth of the RSS since then.
    sum.anonymous += std::max<int64_t>(0, usage.pss.anonymous + now.anonymous
                                            - usage.rss.anonymous);
    sum.file += usage.pss.file;
    sum.shared += usage.pss.shared;
    largest.file = std::max(largest.file, now.file);
    if (usage.is_this_program)
      largest.shared = std::max(largest.shared, now.shared);
  }
  // A sum of PSS may be outdated, and omits the shares of unrelated processes
  // in the same libraries. The RSS of any one process is also a lower bound.
  auto total = sum.anonymous + std::max(sum.file, largest.file)
               + std::max(sum.shared, largest.shared);
  std::lock_guard lock{mutex_};
  peak_ = std::max(peak_, static_cast<uint64_t>(total));
}

void memory_meter::add_host(size_t host, uint64_t peak_bytes) {
  std::lock_guard lock{mutex_};
  hosts_[host] = std::max(hosts_[host], peak_bytes);
}

uint64_t memory_meter::peak_bytes() const {
  auto own = peak_memory_bytes();
  std::lock_guard lock{mutex_};
  auto result = std::max(own, peak_);
  for (const auto& [host, bytes] : hosts_)
    result += bytes;
  return result;
}

} // namespace caps
