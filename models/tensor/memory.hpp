#pragma once

#include <cstdint>

namespace caps {

/// Returns the memory limit in bytes of this process, or of that many processes
/// like it together: the minimum of physical memory, `RLIMIT_AS` and the cgroup
/// limit.
uint64_t memory_limit_bytes(uint64_t processes = 1);

} // namespace caps
