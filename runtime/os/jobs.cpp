// Runs independent jobs on several threads, each with single-threaded math
// libraries. Reports and analysis commands use it; training has `compute_pool`.
// After an exception or an interrupt, no further job starts.

#include "runtime/os/jobs.hpp"

#include "models/tensor/threads.hpp"

#include <algorithm>
#include <exception>
#include <mutex>
#include <thread>
#include <vector>

namespace caps {

void run_jobs(size_t count, size_t concurrency,
              const std::atomic<bool>* interrupted,
              const std::function<void(size_t)>& job) {
  std::atomic<size_t> next{0};
  std::mutex mutex;
  std::exception_ptr failure;
  auto work = [&] {
    init_math_threads();
    while (interrupted == nullptr || !*interrupted) {
      auto i = next++;
      if (i >= count)
        return;
      try {
        job(i);
      } catch (...) {
        std::lock_guard lock{mutex};
        if (!failure)
          failure = std::current_exception();
        next = count;
      }
    }
  };
  std::vector<std::thread> threads;
  for (size_t i = 0; i < std::min(concurrency, count); ++i)
    threads.emplace_back(work);
  for (auto& thread : threads)
    thread.join();
  if (failure)
    std::rethrow_exception(failure);
}

} // namespace caps
