#pragma once

#include "runtime/bridge/python_executor.hpp"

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

/// The executors of one Python task: the subprocesses that have loaded the
/// user's model, data and loss. A thread takes an executor from the pool for
/// each job, such as a gradient or an evaluation. Any executor can run any job,
/// and the pool starts executors as needed. Thread-safe.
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

  /// Calls `job` with exclusive use of an executor. If the executor exits, the
  /// job is repeated with a new one (see `retry_on_executor_exit`), so an
  /// interrupted job must leave its inputs unchanged. It is also repeated if
  /// the GPU was full, and after a `failed_pass_error`. If the executor's GPU
  /// had the only copy of any vector, the job fails instead.
  ///
  /// Once a job has ended with `executor_lost_error`, later jobs of the same
  /// `kind` fail at once instead of hanging in turn. Other kinds get a new
  /// executor, so that results can still be saved.
  ///
  /// Jobs with the same `affinity`, a node's id, wait for the same executor, so
  /// that they can use its caches. Their results must not depend on that.
  /// @param inputs vectors that may have yet to be fetched. The executor can
  ///   use them in the heap, but the job itself must not read them.
  void run(const std::string& kind, std::optional<int64_t> affinity,
           at::TensorList inputs, const job_function& job);

  void run(const std::string& kind, const job_function& job) {
    run(kind, std::nullopt, {}, job);
  }

  /// Implements `task::fetch`.
  void fetch(const at::Tensor& vector);

  /// Returns the affinity that keeps a node on one GPU; none on the CPU.
  std::optional<int64_t> device_affinity(int64_t node) const noexcept {
    return node >= 0 && description_.is_on_device ? std::optional{node}
                                                  : std::nullopt;
  }

  const task_wire::description& description() const noexcept {
    return description_;
  }

  shared_heap& heap() const noexcept { return *config_.heap; }
  resident_vectors& residents() const noexcept { return *config_.residents; }

private:
  struct slot {
    size_t index = 0;
    /// Null if it has yet to be started, or was lost.
    std::unique_ptr<python_executor> executor;
    bool is_busy = false;
  };

  /// @throws input_error if the new executor builds a different task
  std::unique_ptr<python_executor> start_executor(size_t index) const;
  /// Returns a slot that a job can take now, or null. Needs the lock.
  slot* find_free(std::optional<size_t> wanted);
  /// Returns the index of the slot that an affinity is tied to.
  size_t home_of(int64_t affinity);
  /// Runs a job in the slot `wanted`, or in any.
  void run_in(std::optional<size_t> wanted, const std::string& kind,
              const job_function& job);
  /// Makes one attempt at a job, in an executor that is running.
  void attempt(slot& taken, const job_function& job);
  slot& acquire(const std::string& kind, std::optional<size_t> wanted);

  python_executor_config config_;
  size_t description_hash_;
  task_wire::description description_;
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
