// Starts the Python processes (executors) of a task as needed, and hands one to
// a thread for each job. Jobs with the same affinity, a node's id, wait for the
// same executor, whose GPU or data loader holds that node's state. Once a job
// has lost its executor for good, later jobs of its `kind` fail at once.

#include "runtime/bridge/executor_pool.hpp"

#include <algorithm>
#include <future>
#include <utility>
#include <vector>

namespace caps {

python_executor_pool::python_executor_pool(
  python_executor_config config, std::unique_ptr<python_executor> first)
  : config_(std::move(config)), description_hash_(first->description_hash()),
    is_on_device_(first->description().is_on_device) {
  slots_.push_back({0, std::move(first)});
}

python_executor_pool::~python_executor_pool() {
  for (auto& entry : slots_)
    if (entry.executor != nullptr)
      entry.executor->close(); // all exit in parallel
}

void python_executor_pool::reserve(size_t count) {
  std::lock_guard lock{mutex_};
  limit_ = std::max<size_t>(count, 1);
  std::vector<std::future<std::unique_ptr<python_executor>>> starting;
  for (auto i = slots_.size(); i < limit_; ++i)
    starting.push_back(
      std::async(std::launch::async, [this, i] { return start_executor(i); }));
  for (auto& executor : starting)
    slots_.push_back({slots_.size(), executor.get()});
  // The number of slots may have changed, so assign the affinities anew.
  homes_.clear();
}

void python_executor_pool::run(
  const std::string& kind, std::optional<int64_t> affinity,
  const std::function<void(python_executor&)>& job) {
  auto& taken = acquire(kind, affinity);
  auto& executor = taken.executor;
  try {
    retry_on_executor_exit([&] {
      if (executor == nullptr)
        executor = start_executor(taken.index);
      try {
        job(*executor);
      } catch (const executor_lost_error&) {
        executor.reset();
        throw;
      }
    });
  } catch (const executor_lost_error& e) {
    {
      std::lock_guard lock{mutex_};
      losses_.emplace(kind, e);
    }
    release(taken);
    throw;
  } catch (...) {
    release(taken);
    throw;
  }
  release(taken);
}

/// Keeps a node on one GPU, unless there are more nodes than executors. It also
/// notes the addresses of the node's vectors: an optimizer does not know its
/// node, so the other overload finds it by them.
std::optional<int64_t>
python_executor_pool::device_affinity(int64_t node, at::TensorList vectors) {
  std::lock_guard lock{mutex_};
  if (node < 0 || !is_on_device_ || node_vectors_.size() > slots_.size())
    return std::nullopt;
  auto& addresses = node_vectors_[node];
  addresses.clear();
  for (const auto& vector : vectors)
    if (vector.defined())
      addresses.insert(vector.data_ptr());
  return node;
}

std::optional<int64_t>
python_executor_pool::device_affinity(at::TensorList vectors) {
  std::lock_guard lock{mutex_};
  if (node_vectors_.size() > slots_.size())
    return std::nullopt;
  for (const auto& vector : vectors)
    for (const auto& [node, addresses] : node_vectors_)
      if (addresses.contains(vector.data_ptr()))
        return node;
  return std::nullopt;
}

std::unique_ptr<python_executor>
python_executor_pool::start_executor(size_t index) const {
  auto config = config_;
  config.settings.executor_index = static_cast<int64_t>(index);
  std::unique_ptr<python_executor> result;
  retry_on_executor_exit(
    [&] { result = std::make_unique<python_executor>(config); });
  if (result->description_hash() != description_hash_)
    throw input_error(
      "task.python: two executors built different models or data; do not edit "
      "the task during a run, and seed every random generator that it creates "
      "(the global ones of torch, NumPy and random are already seeded)");
  return result;
}

python_executor_pool::slot*
python_executor_pool::find_free(std::optional<int64_t> affinity) {
  auto count = std::min(slots_.size(), limit_);
  // A job with an affinity waits for its own slot, even if others are free.
  if (affinity) {
    auto home = homes_.emplace(*affinity, homes_.size() % count).first->second;
    return slots_[home].is_busy ? nullptr : &slots_[home];
  }
  // Starting an executor is slow. So prefer a free slot whose executor is
  // running, then any free slot, and only then add a slot.
  slot* result = nullptr;
  for (size_t i = 0; i < count; ++i)
    if (!slots_[i].is_busy
        && (result == nullptr || result->executor == nullptr))
      result = &slots_[i];
  return result == nullptr && count < limit_
           ? &slots_.emplace_back(slot{count, nullptr})
           : result;
}

python_executor_pool::slot&
python_executor_pool::acquire(const std::string& kind,
                              std::optional<int64_t> affinity) {
  std::unique_lock lock{mutex_};
  slot* result = nullptr;
  while ((result = find_free(affinity)) == nullptr)
    released_.wait(lock);
  if (auto loss = losses_.find(kind); loss != losses_.end())
    throw loss->second;
  result->is_busy = true;
  return *result;
}

void python_executor_pool::release(slot& taken) {
  std::lock_guard lock{mutex_};
  taken.is_busy = false;
  released_.notify_all();
}

} // namespace caps
