// Starts the Python processes (executors) of a task as needed, and hands one to
// a thread for each job. Jobs with the same affinity, a node's id, wait for the
// same executor, whose data loader holds that node's batches. Once a job
// has lost its executor for good, later jobs of its `kind` fail at once.

#include "runtime/bridge/tasks/executor_pool.hpp"

#include "models/kernels/device/device.hpp"

#include <c10/util/ScopeExit.h>

#include <algorithm>
#include <future>
#include <numeric>
#include <utility>
#include <vector>

namespace caps {

python_executor_pool::python_executor_pool(
  python_executor_config config, std::unique_ptr<python_executor> first)
  : config_(std::move(config)), description_hash_(first->description_hash()),
    description_(first->description()) {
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
  auto first = slots_.front().executor;
  auto is_embedded = first != nullptr && first->is_embedded();
  if (is_embedded) {
    auto gpus = static_cast<size_t>(first->loaded().device_count);
    limit_ = std::min(limit_, gpus / std::gcd(gpus, own_device_share().stride));
  }
  std::vector<std::future<std::shared_ptr<python_executor>>> starting;
  for (auto i = slots_.size(); i < limit_; ++i)
    starting.push_back(
      std::async(std::launch::async, [this, i] { return start_executor(i); }));
  for (auto& executor : starting)
    slots_.push_back({slots_.size(), executor.get()});
  // A task that names its GPU has no use for the others.
  if (is_embedded && limit_ > 1 && slots_[1].executor != nullptr
      && slots_[1].executor->loaded().device == first->loaded().device)
    slots_.resize(limit_ = 1);
  // The number of slots may have changed, so assign the affinities anew.
  homes_.clear();
}

void python_executor_pool::run(const std::string& kind,
                               std::optional<int64_t> affinity,
                               const job_function& job) {
  auto& taken = acquire(kind, affinity);
  auto release = c10::make_scope_exit([&] {
    std::lock_guard lock{mutex_};
    --taken.jobs;
    released_.notify_all();
  });
  try {
    retry_on_executor_exit([&] { attempt(taken, job); });
  } catch (const executor_lost_error& e) {
    std::lock_guard lock{mutex_};
    losses_.emplace(kind, e);
    throw;
  }
}

void python_executor_pool::attempt(slot& taken, const job_function& job) {
  for (std::vector<uint64_t> failed_passes;;) {
    auto executor = executor_in(taken);
    auto discard = [&] {
      std::lock_guard lock{mutex_};
      if (taken.executor == executor)
        taken.executor.reset();
    };
    executor->take_turn();
    auto end = c10::make_scope_exit([&] { executor->end_turn(); });
    try {
      if (!failed_passes.empty())
        executor->call(task_wire::skip_passes{failed_passes});
      job(*executor);
      if (!failed_passes.empty())
        executor->call(task_wire::skip_passes{});
      return;
    } catch (const wrong_guess_error&) {
      continue;
    } catch (const failed_pass_error& e) {
      // There is no limit on these repetitions: giving up would reveal how many
      // samples fail.
      failed_passes.push_back(e.id);
      discard();
    } catch (const executor_lost_error&) {
      discard();
      throw;
    }
  }
}

std::shared_ptr<python_executor>
python_executor_pool::executor_in(slot& taken) {
  std::unique_lock lock{mutex_};
  if (taken.executor != nullptr)
    return taken.executor;
  lock.unlock();
  auto started = start_executor(taken.index);
  lock.lock();
  // The jobs of a lost embedded executor get here at the same time.
  if (taken.executor == nullptr)
    taken.executor = started;
  return taken.executor;
}

std::shared_ptr<python_executor>
python_executor_pool::start_executor(size_t index) const {
  auto config = config_;
  config.settings.device_slot = own_device_share().slot(index);
  std::shared_ptr<python_executor> result;
  retry_on_executor_exit([&] {
    result = std::make_shared<python_executor>(config, /*may_embed=*/false);
  });
  if (result->description_hash() != description_hash_)
    throw input_error(
      "task.python: two executors built different models or data; do not edit "
      "the task during a run, and seed every random generator that it creates "
      "(the global ones of torch, NumPy and random are already seeded)");
  return result;
}

python_executor_pool::slot*
python_executor_pool::find_free(const std::string& kind,
                                std::optional<int64_t> affinity) {
  auto count = std::min(slots_.size(), limit_);
  // The embedded executor takes many jobs at once, and needs no copies.
  if (const auto& first = slots_.front().executor;
      first != nullptr && first->is_embedded()
      && (count == 1 || first->lanes() > 1 || kind == "optimizer"))
    return &slots_.front();
  // A job with a slot of its own waits for that, even if others are free.
  if (affinity) {
    auto home = homes_.emplace(*affinity, homes_.size() % count).first->second;
    return slots_[home].jobs > 0 ? nullptr : &slots_[home];
  }
  // Starting an executor is slow. So prefer a free slot whose executor is
  // running, then any free slot, and only then add a slot.
  slot* result = nullptr;
  for (size_t i = 0; i < count; ++i)
    if (slots_[i].jobs == 0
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
  while ((result = find_free(kind, affinity)) == nullptr)
    released_.wait(lock);
  if (auto loss = losses_.find(kind); loss != losses_.end())
    throw loss->second;
  ++result->jobs;
  return *result;
}

} // namespace caps
