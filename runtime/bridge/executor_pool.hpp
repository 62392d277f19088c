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
#include <set>
#include <string>

namespace caps {

/// The executors of one Python task: the subprocesses that have loaded the
/// user's model, data and loss. A thread takes an executor from the pool for
/// each job, such as a gradient or an evaluation. Any executor can run any job,
/// and the pool starts executors as needed. Thread-safe.
class python_executor_pool {
public:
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
  /// interrupted job must leave its inputs unchanged.
  ///
  /// Once a job has ended with `executor_lost_error`, later jobs of the same
  /// `kind` fail at once instead of hanging in turn. Other kinds get a new
  /// executor, so that results can still be saved.
  ///
  /// Jobs with the same `affinity` wait for the same executor, so that they can
  /// use its caches. Their results must not depend on that.
  void run(const std::string& kind, std::optional<int64_t> affinity,
           const std::function<void(python_executor&)>& job);

  void run(const std::string& kind,
           const std::function<void(python_executor&)>& job) {
    run(kind, std::nullopt, job);
  }

  /// Returns the affinity for a node's jobs, which keeps its model and
  /// optimizer state on one GPU. Returns `nullopt` if the task runs on the CPU,
  /// or once there are more nodes than executors.
  /// @param vectors the node's weights and gradient, for the other overload
  std::optional<int64_t> device_affinity(int64_t node, at::TensorList vectors);

  /// The overload for optimizers, which do not know their node. It finds the
  /// node whose last job used one of `vectors`. A wrong match costs extra
  /// transfers, but does not change results.
  std::optional<int64_t> device_affinity(at::TensorList vectors);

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
  slot* find_free(std::optional<int64_t> affinity);
  slot& acquire(const std::string& kind, std::optional<int64_t> affinity);
  void release(slot& taken);

  python_executor_config config_;
  size_t description_hash_;
  bool is_on_device_;
  std::mutex mutex_;
  std::condition_variable released_;
  /// Only grows, so references stay valid.
  std::deque<slot> slots_;
  /// The index of the slot that each affinity is tied to, assigned round-robin.
  std::map<int64_t, size_t> homes_;
  /// The addresses of the vectors of each node's last job on a device.
  std::map<int64_t, std::set<const void*>> node_vectors_;
  size_t limit_ = std::numeric_limits<size_t>::max();
  /// For each kind of job that has lost its executor for good, the error.
  std::map<std::string, executor_lost_error> losses_;
};

} // namespace caps
