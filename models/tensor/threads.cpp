// Controls how many threads the math libraries use within one operation. Each
// compute thread applies the count itself, because OpenMP's setting is per
// thread.

#include "models/tensor/threads.hpp"

#include <ATen/Parallel.h>

#include <dlfcn.h>

#include <atomic>
#include <mutex>
#include <utility>

namespace caps {

namespace {

std::atomic<int> thread_count = 1;

} // namespace

int intra_op_threads() {
  return thread_count;
}

void set_intra_op_threads(int count) {
  if (thread_count.exchange(count) != count)
    init_math_threads();
}

void init_math_threads() {
  // After a fork, the first call replaces LibTorch's thread pool, which must
  // not race with other calls.
  static std::mutex one_at_a_time;
  std::lock_guard lock{one_at_a_time};
  auto count = intra_op_threads();
  at::set_num_threads(count);
  // OpenBLAS reads its environment at load time, before `main`. Look the
  // function up dynamically, because another BLAS may be installed. Call it
  // only for a change: after a fork, it would start one thread per core, each
  // spinning for 0.1 s.
  static int blas_threads = 0;
  if (std::exchange(blas_threads, count) == count)
    return;
  if (auto set = dlsym(RTLD_DEFAULT, "openblas_set_num_threads"))
    reinterpret_cast<void (*)(int)>(set)(count);
}

} // namespace caps
