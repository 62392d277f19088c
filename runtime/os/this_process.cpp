// Linux-specific queries and settings of the calling process: its name, its tie
// to its parent, its memory limit, its cores and scheduling policy, its age
// and its clock.

#include "runtime/os/this_process.hpp"

#include <algorithm>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <limits>
#include <string>
#include <thread>

#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/// The control function of jemalloc; null with another allocator.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, size_t*, void*,
                                     size_t);

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto no_memory_limit = std::numeric_limits<uint64_t>::max();

/// Makes the system call itself: in glibc 2.28, `clock_gettime` crashes until
/// the C library is initialized.
double monotonic_seconds() {
  timespec now{};
  ::syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
  return static_cast<double>(now.tv_sec)
         + 1e-9 * static_cast<double>(now.tv_nsec);
}

double program_start = 0;

/// The loader calls this before it initializes any library. The kernel's start
/// time of the process would include whatever a script did before its `exec`.
[[gnu::used, gnu::section(".preinit_array")]] void (*note_program_start)()
  = [] { program_start = monotonic_seconds(); };

/// Returns the lowest limit of a cgroup and its ancestors.
uint64_t limit_of_cgroup(const fs::path& root, fs::path group,
                         const char* file) {
  auto result = no_memory_limit;
  for (;; group = group.parent_path()) {
    // Parsing fails for "max", which means unlimited.
    std::ifstream in{root / group.relative_path() / file};
    if (uint64_t bytes = 0; in >> bytes)
      result = std::min(result, bytes);
    if (!group.has_relative_path())
      return result;
  }
}

} // namespace

const char* invoked_name() noexcept {
  return program_invocation_name;
}

void set_process_name(const char* name) noexcept {
  ::prctl(PR_SET_NAME, name);
}

void die_with_parent() noexcept {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
}

bool become_subreaper() noexcept {
  return ::prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
}

uint64_t cgroup_memory_limit() {
  auto result = no_memory_limit;
  std::ifstream groups{"/proc/self/cgroup"};
  for (std::string id, controller, group;
       std::getline(groups, id, ':') && std::getline(groups, controller, ':')
       && std::getline(groups, group);) {
    if (controller.empty()) // cgroup v2
      result = std::min(result,
                        limit_of_cgroup("/sys/fs/cgroup", group, "memory.max"));
    else if (controller == "memory")
      result = std::min(result, limit_of_cgroup("/sys/fs/cgroup/memory", group,
                                                "memory.limit_in_bytes"));
  }
  return result;
}

void release_freed_pages() {
  if (mallctl != nullptr) // 4096 stands for all arenas
    mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

size_t available_cores() {
  cpu_set_t allowed;
  if (sched_getaffinity(0, sizeof allowed, &allowed) == 0)
    return static_cast<size_t>(CPU_COUNT(&allowed));
  return std::max(1u, std::thread::hardware_concurrency());
}

void use_batch_scheduling() {
  sched_param none{};
  // Keep a policy that the user has chosen, for example with chrt.
  if (sched_getscheduler(0) == SCHED_OTHER)
    sched_setscheduler(0, SCHED_BATCH, &none); // best effort
}

double program_age_seconds() {
  return monotonic_seconds() - program_start;
}

std::string boot_id() {
  std::ifstream file{"/proc/sys/kernel/random/boot_id"};
  std::string result;
  file >> result;
  return result;
}

std::string monotonic_clock_id() {
  auto boot = boot_id();
  if (boot.empty())
    return {};
  // The link target contains the namespace's inode number.
  std::error_code unknown;
  auto space = fs::read_symlink("/proc/self/ns/time", unknown);
  return boot + " " + space.string();
}

} // namespace caps
