#include "models/tensor/memory.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace caps {

uint64_t memory_limit_bytes() {
  auto result = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES))
                * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  rlimit limit{};
  if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
    result = std::min<uint64_t>(result, limit.rlim_cur);
  // The cgroup limit; parsing fails for "max", which means unlimited.
  std::ifstream container{"/sys/fs/cgroup/memory.max"};
  if (uint64_t bytes = 0; container >> bytes)
    result = std::min(result, bytes);
  return result;
}

} // namespace caps
