// Checks sizes against the available memory, so that an oversized scenario gets
// an error message before anything is allocated.

#include "models/tensor/memory.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <limits>

namespace caps {

namespace {

/// The limit of the process's cgroup, which the program sets at its start.
uint64_t external_memory_limit = std::numeric_limits<uint64_t>::max();

} // namespace

void set_external_memory_limit(uint64_t bytes) {
  external_memory_limit = bytes;
}

/// Returns the total that `processes` processes may use together, whatever is
/// free at the moment. Only the limit on address space applies per process.
uint64_t memory_limit_bytes(uint64_t processes) {
  auto result = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES))
                * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  rlimit limit{};
  if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < result)
    result = std::min<uint64_t>(result, processes * limit.rlim_cur);
  return std::min(result, external_memory_limit);
}

void require_memory(double bytes, std::string_view what) {
  if (auto limit = static_cast<double>(memory_limit_bytes()); bytes > limit)
    throw input_error(fmt::format(
      "{} need at least {:.1f} GB of memory, but only {:.1f} GB are available",
      what, bytes / 1e9, limit / 1e9));
}

} // namespace caps
