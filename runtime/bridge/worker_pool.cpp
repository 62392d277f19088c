#include "runtime/bridge/worker_pool.hpp"

#include <algorithm>
#include <future>
#include <utility>

namespace caps {

python_worker_pool::python_worker_pool(python_worker_config config,
                                       std::unique_ptr<python_worker> first)
  : config_(std::move(config)), description_(first->description().fields) {
  idle_.push_back(std::move(first));
}

python_worker_pool::~python_worker_pool() {
  for (auto& worker : idle_)
    worker->close(); // all exit in parallel
}

void python_worker_pool::reserve(size_t count) {
  std::lock_guard lock{mutex_};
  limit_ = std::max<size_t>(count, 1);
  std::vector<std::future<std::unique_ptr<python_worker>>> starting;
  while (busy_ + idle_.size() + starting.size() < limit_)
    starting.push_back(
      std::async(std::launch::async, [this] { return start_worker(); }));
  for (auto& worker : starting)
    idle_.push_back(worker.get());
}

void python_worker_pool::run(const std::string& kind,
                             const std::function<void(python_worker&)>& job) {
  auto worker = acquire(kind);
  try {
    retry_on_worker_exit([&] {
      if (worker == nullptr)
        worker = start_worker();
      try {
        job(*worker);
      } catch (const worker_lost_error&) {
        worker.reset();
        throw;
      }
    });
  } catch (const worker_lost_error& e) {
    {
      std::lock_guard lock{mutex_};
      losses_.emplace(kind, e);
    }
    release(nullptr);
    throw;
  } catch (...) {
    release(std::move(worker));
    throw;
  }
  release(std::move(worker));
}

std::unique_ptr<python_worker> python_worker_pool::start_worker() const {
  auto result = start_python_worker(config_);
  if (result->description().fields != description_)
    throw input_error(
      "task.python: two workers built different models or data; do not edit "
      "the task during a run, and seed every random generator that it creates "
      "(the global ones of torch, NumPy and random are already seeded)");
  return result;
}

std::unique_ptr<python_worker>
python_worker_pool::acquire(const std::string& kind) {
  std::unique_lock lock{mutex_};
  released_.wait(lock, [this] { return busy_ < limit_; });
  if (auto loss = losses_.find(kind); loss != losses_.end())
    throw loss->second;
  ++busy_;
  if (idle_.empty())
    return nullptr;
  auto result = std::move(idle_.back());
  idle_.pop_back();
  return result;
}

void python_worker_pool::release(std::unique_ptr<python_worker> worker) {
  std::lock_guard lock{mutex_};
  --busy_;
  if (worker != nullptr)
    idle_.push_back(std::move(worker));
  released_.notify_all();
}

} // namespace caps
