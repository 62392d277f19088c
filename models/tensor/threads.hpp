#pragma once

#include <cstddef>

namespace caps {

/// The number of cores that this process may use, which `taskset` and batch
/// schedulers restrict. At least 1.
size_t available_cores();

/// The largest supported number of intra-op threads.
constexpr int intra_op_threads_max = 128;

/// The number of threads that LibTorch and OpenBLAS use for one tensor
/// operation. It is 1 by default: parallelism then comes from computing several
/// nodes at once. Reductions round differently for each value.
int intra_op_threads();

/// Sets `intra_op_threads` for the whole process.
/// @pre the value is unchanged, or no other thread has used LibTorch yet
void set_intra_op_threads(int count);

/// Applies `intra_op_threads` to the calling thread. Call this at the start of
/// `main` and of every compute thread, because OpenMP's setting is per thread.
void init_math_threads();

/// Requests `SCHED_BATCH` for this thread and the threads it starts, which
/// reduces preemption. Processes that share two cores gain 5% throughput. Does
/// nothing where unsupported.
void use_batch_scheduling();

} // namespace caps
