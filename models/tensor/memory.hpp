#pragma once

#include <cstdint>

namespace caps {

/// Configures glibc malloc to retain freed memory instead of returning it to
/// the OS. Every gradient allocates and frees the same few megabytes, and page
/// faults measured 8% of a ring3 run. Blocks too large for malloc to retain are
/// cached too. Call this at the start of `main`.
void keep_freed_memory();

/// Returns the memory limit of this process in bytes: the minimum of physical
/// memory, `RLIMIT_AS` and the cgroup limit.
uint64_t memory_limit_bytes();

} // namespace caps
