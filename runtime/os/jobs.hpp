#pragma once

#include <atomic>
#include <cstddef>
#include <functional>

namespace caps {

/// Calls `job(i)` for each i in [0, count) on up to `concurrency` threads, each
/// with single-threaded math libraries. Starts no more jobs once `interrupted`
/// (may be null) is set or a job has thrown. Rethrows the first exception after
/// the running jobs finish. It serves commands such as `evaluate`, `landscape`
/// and `chaos`; training uses the `compute_pool`.
void run_jobs(size_t count, size_t concurrency,
              const std::atomic<bool>* interrupted,
              const std::function<void(size_t)>& job);

} // namespace caps
