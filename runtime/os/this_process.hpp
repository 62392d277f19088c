// Linux-specific queries and settings of the calling process.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace caps {

/// Names this program even after its file has been replaced or deleted.
constexpr auto own_executable = "/proc/self/exe";

/// Returns the name or path by which the user has started this program.
const char* invoked_name() noexcept;

/// Sets the name that `ps` shows.
void set_process_name(const char* name) noexcept;

/// Makes the kernel kill this process when the thread that forked it exits.
/// Safe between `fork` and `exec`.
void die_with_parent() noexcept;

/// Makes this process the parent of its orphaned descendants. Returns false and
/// sets `errno` on failure.
bool become_subreaper() noexcept;

/// Returns the limit in bytes that a container, Slurm or systemd has set, or
/// the largest value.
uint64_t cgroup_memory_limit();

/// Returns freed memory to the kernel. jemalloc is configured to keep it (see
/// allocator_config.cpp), so the buffers of a large snapshot would otherwise
/// add to every later peak. Does nothing with another allocator.
void release_freed_pages();

/// The number of cores that this process may use, which `taskset` and batch
/// schedulers restrict. At least 1.
size_t available_cores();

/// Requests `SCHED_BATCH` for this thread and the threads it starts, which
/// reduces preemption. Processes that share two cores gain 5% throughput. Does
/// nothing where unsupported.
void use_batch_scheduling();

/// Seconds since this program began to initialize its libraries.
double program_age_seconds();

/// Identifies the running kernel, which containers on one machine share. Empty
/// if unavailable.
std::string boot_id();

/// Identifies this process's monotonic clock by boot ID and time namespace.
/// Processes with the same ID have comparable timestamps. Empty if unavailable.
/// Each process's recording stores it, so that the merge knows which clocks it
/// must align.
std::string monotonic_clock_id();

} // namespace caps
