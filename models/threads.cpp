#include "models/threads.hpp"

#include <ATen/Parallel.h>

#include <dlfcn.h>
#include <sched.h>

#include <mutex>

namespace caps {

void pin_math_to_one_thread() {
  {
    // In a process that was forked, the first one to set it replaces LibTorch's
    // pool of threads, and others must not look for it meanwhile.
    static std::mutex one_at_a_time;
    std::lock_guard lock{one_at_a_time};
    at::set_num_threads(1);
  }
  // OpenBLAS reads its environment when it is loaded, long before main; the
  // function is looked up because another BLAS may be installed. It is told
  // once: in a process that was forked it would start a thread for every core,
  // and each looks for work for a tenth of a second.
  static std::once_flag told;
  std::call_once(told, [] {
    if (auto set = dlsym(RTLD_DEFAULT, "openblas_set_num_threads"))
      reinterpret_cast<void (*)(int)>(set)(1);
  });
}

void compute_in_long_turns() {
#ifdef SCHED_BATCH
  sched_param none{};
  sched_setscheduler(0, SCHED_BATCH, &none); // a hint: it may be refused
#endif
}

} // namespace caps
