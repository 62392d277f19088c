#pragma once

#include <cstdint>

namespace caps {

/// Returns the memory limit of this process in bytes: the minimum of physical
/// memory, `RLIMIT_AS` and the cgroup limit.
uint64_t memory_limit_bytes();

} // namespace caps
