#include "models/tensor/threads.hpp"

#include <ATen/Parallel.h>

#include <dlfcn.h>
#include <sched.h>

#include <mutex>

namespace caps {

void pin_math_to_one_thread() {
  {
    // After a fork, the first call replaces LibTorch's thread pool, which must
    // not race with other calls.
    static std::mutex one_at_a_time;
    std::lock_guard lock{one_at_a_time};
    at::set_num_threads(1);
  }
  // OpenBLAS reads its environment at load time, before `main`. Look the
  // function up dynamically, because another BLAS may be installed. Call it
  // only once: after a fork, it would start one thread per core, each spinning
  // for 0.1 s.
  static std::once_flag initialized;
  std::call_once(initialized, [] {
    if (auto set = dlsym(RTLD_DEFAULT, "openblas_set_num_threads"))
      reinterpret_cast<void (*)(int)>(set)(1);
  });
}

void use_batch_scheduling() {
#ifdef SCHED_BATCH
  sched_param none{};
  // Keep a policy that the user has chosen, for example with chrt.
  if (sched_getscheduler(0) == SCHED_OTHER)
    sched_setscheduler(0, SCHED_BATCH, &none); // best effort
#endif
}

} // namespace caps
