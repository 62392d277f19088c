#pragma once

#include "messages/call_site.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace caps {

/// A job's function for the `compute_pool`. It runs once and owns its inputs.
using compute_work = std::move_only_function<void() const>;

/// A thread pool for gradient and evaluation jobs. Jobs start in submission
/// order, except that waiting for a job starts it early.
class compute_pool {
public:
  class job;
  using ticket = std::shared_ptr<job>;

  /// Starts `threads` threads; with 0, jobs run in the callers of `wait`.
  explicit compute_pool(size_t threads);

  /// Finishes the jobs that run, drops the others and joins the threads.
  ~compute_pool();

  compute_pool(const compute_pool&) = delete;
  compute_pool& operator=(const compute_pool&) = delete;

  /// Called on the executing thread after a job returns or throws.
  using callback = std::function<void(const ticket&)>;

  /// Queues `work`. If it would wait for the result of the job `after`, pass
  /// that, and the threads take other jobs until then.
  ticket submit(compute_work work, callback done = {}, ticket after = {});

  size_t threads() const noexcept { return threads_.size(); }

  /// Queues `work`, whose result is needed at the simulated time `due`. Of all
  /// such jobs that nobody has waited for, only the two earliest per thread may
  /// start. So few results take memory at a time, however many are pending. The
  /// job may never run if its ticket is dropped.
  ticket submit_lazily(compute_work work, std::chrono::nanoseconds due);

  /// Blocks until the job completes, running it on the calling thread if it has
  /// not started. Rethrows the job's exception. A null ticket counts as
  /// completed.
  void wait(const ticket& handle);

  /// Like `wait`, but does not rethrow; a later `wait` does.
  void finish(const ticket& handle);

  /// Whether `wait` would return at once.
  static bool has_ended(const ticket& handle) noexcept;

private:
  using lazy_queue
    = std::multimap<std::chrono::nanoseconds, std::weak_ptr<job>>;

  static ticket make_job(compute_work work, callback done);
  /// Returns the next job that may start; null if there is none.
  ticket pop_next();
  void run();
  /// Runs a job on the calling thread, and releases `lock` meanwhile.
  void compute(const ticket& handle, std::unique_lock<std::mutex>& lock);

  std::mutex mutex_;
  std::condition_variable queued_;
  std::condition_variable ended_;
  std::deque<ticket> queue_;
  /// The jobs of `submit_lazily` that nobody has waited for, by due time.
  lazy_queue lazy_;
  size_t lazy_jobs_max_;
  bool closing_ = false;
  std::vector<std::thread> threads_;
};

/// Returns the pool size that gives `computing` compute threads when an event
/// loop waits for the jobs. The event loop counts as a compute thread only if
/// it is the sole one: otherwise it would dispatch events late and starve the
/// pool.
constexpr size_t event_loop_pool_size(size_t computing) {
  return computing > 1 ? computing : 0;
}

/// A submitted task. Only the pool accesses its fields.
class compute_pool::job {
  friend compute_pool;

  compute_work work;
  callback done;
  ticket after;
  call_site site;
  /// Set while the job is in `lazy_`; only its submitter changes it.
  std::optional<lazy_queue::iterator> lazy_place;
  bool begun = false;
  std::atomic<bool> ended = false;
  std::exception_ptr failure;
};

} // namespace caps
