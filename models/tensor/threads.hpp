#pragma once

namespace caps {

/// Limits LibTorch and OpenBLAS to one intra-op thread. Parallelism comes from
/// computing several nodes at once; nested thread pools measured ten times
/// slower.
///
/// Call this at the start of `main` and of every compute thread, because
/// OpenMP's setting is per thread.
void pin_math_to_one_thread();

/// Requests `SCHED_BATCH` for this thread and the threads it starts, which
/// reduces preemption. Processes that share two cores gain 5% throughput. Does
/// nothing where unsupported.
void use_batch_scheduling();

} // namespace caps
