// Controls how many threads the math libraries use within one operation.

#pragma once

namespace caps {

/// The largest supported number of intra-op threads. A scenario that asks for
/// more is refused.
constexpr int intra_op_threads_max = 128;

/// The number of threads that LibTorch and OpenBLAS use for one tensor
/// operation. It is 1 by default: parallelism then comes from computing several
/// nodes at once. Reductions round differently for each value.
int intra_op_threads();

/// Sets `intra_op_threads` for the whole process, to the scenario's key of that
/// name or to the value that a replayed run used.
/// @pre the value is unchanged, or no other thread has used LibTorch yet
void set_intra_op_threads(int count);

/// Applies `intra_op_threads` to the calling thread. Call this at the start of
/// `main` and of every compute thread, because OpenMP's setting is per thread.
void init_math_threads();

} // namespace caps
