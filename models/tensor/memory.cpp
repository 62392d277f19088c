#include "models/tensor/memory.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <limits>
#include <string>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto no_memory_limit = std::numeric_limits<uint64_t>::max();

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

/// Returns the limit that a container, Slurm or systemd has set.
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

} // namespace

uint64_t memory_limit_bytes(uint64_t processes) {
  auto result = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES))
                * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  rlimit limit{};
  if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < result)
    result = std::min<uint64_t>(result, processes * limit.rlim_cur);
  return std::min(result, cgroup_memory_limit());
}

void require_memory(double bytes, std::string_view what) {
  if (auto limit = static_cast<double>(memory_limit_bytes()); bytes > limit)
    throw input_error(fmt::format(
      "{} need at least {:.1f} GB of memory, but only {:.1f} GB are available",
      what, bytes / 1e9, limit / 1e9));
}

} // namespace caps
