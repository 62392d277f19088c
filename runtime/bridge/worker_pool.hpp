#pragma once

#include "runtime/bridge/python_worker.hpp"

#include <condition_variable>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace caps {

/// Lends interchangeable Python workers to threads, and starts them as needed.
/// Thread-safe.
class python_worker_pool {
public:
  /// @param first a worker started with `config`, which all others must match
  python_worker_pool(python_worker_config config,
                     std::unique_ptr<python_worker> first);

  ~python_worker_pool();

  /// Starts workers in parallel until there are `count`, and makes that the
  /// limit.
  void reserve(size_t count);

  /// Calls `job` with exclusive use of a worker, under `retry_on_worker_exit`.
  /// Each worker has its own shared memory, so `job` can be repeated if it
  /// changes nothing else before it has the reply.
  ///
  /// Once a job has ended with `worker_lost_error`, later jobs of the same
  /// `kind` fail at once instead of hanging in turn. Other kinds get a new
  /// worker, so that results can still be saved.
  void run(const std::string& kind,
           const std::function<void(python_worker&)>& job);

private:
  /// @throws input_error if the new worker builds a different task
  std::unique_ptr<python_worker> start_worker() const;
  /// Takes a slot and returns its worker, or null if one has to be started.
  std::unique_ptr<python_worker> acquire(const std::string& kind);
  /// Returns a slot; `worker` is null if it was lost.
  void release(std::unique_ptr<python_worker> worker);

  python_worker_config config_;
  nlohmann::json description_;
  std::mutex mutex_;
  std::condition_variable released_;
  std::vector<std::unique_ptr<python_worker>> idle_;
  size_t busy_ = 0;
  size_t limit_ = std::numeric_limits<size_t>::max();
  /// By kind of job.
  std::map<std::string, worker_lost_error> losses_;
};

} // namespace caps
