#pragma once

#include "runtime/bridge/tasks/pending_steps.hpp"
#include "runtime/bridge/tasks/python_executor.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace caps {

/// The executors of one Python task, which have loaded the user's model, data
/// and loss. A thread takes an executor from the pool for each job, such as a
/// gradient or an evaluation. Any executor can run any job, and the pool starts
/// executors as needed. Thread-safe.
///
/// If the first executor is embedded, its GPU has the nodes' vectors. Each
/// other GPU gets one forked executor, which helps only if the steps are so
/// large that they do not run side by side in lanes.
class python_executor_pool {
public:
  using job_function = std::function<void(python_executor&)>;

  /// @param first an executor started with `config`. All later executors must
  ///   describe the same model and data.
  python_executor_pool(python_executor_config config,
                       std::unique_ptr<python_executor> first);

  ~python_executor_pool();

  /// Starts executors in parallel until there are `count`, and makes that the
  /// limit.
  void reserve(size_t count);

  /// Calls `job` in its turn at an executor. If the executor exits, the
  /// job is repeated with a new one (see `retry_on_executor_exit`), so an
  /// interrupted job must leave its inputs unchanged. It is also repeated after
  /// a `failed_pass_error` or a `wrong_guess_error`.
  ///
  /// Once a job has ended with `executor_lost_error`, later jobs of the same
  /// `kind` fail at once instead of hanging in turn. Other kinds get a new
  /// executor, so that results can still be saved.
  ///
  /// Jobs with the same `affinity`, a node's id, wait for the same executor, so
  /// that they can use its caches. Their results must not depend on that.
  void run(const std::string& kind, std::optional<int64_t> affinity,
           const job_function& job);

  void run(const std::string& kind, const job_function& job) {
    run(kind, std::nullopt, job);
  }

  const task_wire::description& description() const noexcept {
    return description_;
  }

  pending_steps& steps() noexcept { return steps_; }

private:
  struct slot {
    size_t index = 0;
    /// Null if it has yet to be started, or was lost.
    std::shared_ptr<python_executor> executor;
    /// Only an embedded executor has several at a time.
    int jobs = 0;
  };

  /// @throws input_error if the new executor builds a different task
  std::shared_ptr<python_executor> start_executor(size_t index) const;
  /// Returns the slot's executor, which it starts if there is none.
  std::shared_ptr<python_executor> executor_in(slot& taken);
  /// Returns a slot that a job can take now, or null. Needs the lock.
  slot* find_free(const std::string& kind, std::optional<int64_t> affinity);
  slot& acquire(const std::string& kind, std::optional<int64_t> affinity);
  /// Makes one attempt at a job.
  void attempt(slot& taken, const job_function& job);

  python_executor_config config_;
  size_t description_hash_;
  task_wire::description description_;
  pending_steps steps_;
  std::mutex mutex_;
  std::condition_variable released_;
  /// Only grows, so references stay valid.
  std::deque<slot> slots_;
  /// The index of the slot that each affinity is tied to, assigned round-robin.
  std::map<int64_t, size_t> homes_;
  size_t limit_ = std::numeric_limits<size_t>::max();
  /// For each kind of job that has lost its executor for good, the error.
  std::map<std::string, executor_lost_error> losses_;
};

} // namespace caps
