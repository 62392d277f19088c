// Starts the Python processes (executors) of a task as needed, and hands one to
// a thread for each job. Jobs with the same affinity, a node's id, wait for the
// same executor, whose GPU or data loader holds that node's state. Once a job
// has lost its executor for good, later jobs of its `kind` fail at once.

#include "runtime/bridge/executor_pool.hpp"

#include "models/kernels/device/device.hpp"

#include <c10/util/ScopeExit.h>

#include <algorithm>
#include <future>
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
  std::vector<std::future<std::unique_ptr<python_executor>>> starting;
  for (auto i = slots_.size(); i < limit_; ++i)
    starting.push_back(
      std::async(std::launch::async, [this, i] { return start_executor(i); }));
  for (auto& executor : starting)
    slots_.push_back({slots_.size(), executor.get()});
  // The number of slots may have changed, so assign the affinities anew.
  homes_.clear();
}

void python_executor_pool::run(const std::string& kind,
                               std::optional<int64_t> affinity,
                               at::TensorList inputs, const job_function& job) {
  // A job without an affinity goes to the GPU that has its first input. Inputs
  // that are on another GPU pass through the host.
  auto wanted = affinity ? std::optional{home_of(*affinity)} : std::nullopt;
  for (const auto& vector : inputs) {
    residents().await(vector);
    auto holder = residents().only_holder(vector);
    wanted = wanted ? wanted : holder;
    if (holder && holder != wanted)
      fetch(vector);
  }
  run_in(wanted, kind, [&](python_executor& executor) {
    for (const auto& vector : inputs)
      residents().only_holder(vector); // throws if it has been lost meanwhile
    job(executor);
  });
}

void python_executor_pool::fetch(const at::Tensor& vector) {
  residents().await(vector);
  residents().note_read(vector);
  if (auto holder = residents().only_holder(vector))
    run_in(holder, "fetch", [&](python_executor& executor) {
      if (residents().only_holder(vector))
        executor.fetch(heap().find(vector).value());
      residents().note_fetched(vector);
    });
}

void python_executor_pool::attempt(slot& taken, const job_function& job) {
  for (std::vector<uint64_t> failed_passes;;) {
    try {
      taken.executor->begin_job(failed_passes);
      return job(*taken.executor);
    } catch (const device_full_error&) {
      // Each repetition evicts more, until the executor reports a plain error.
    } catch (const failed_pass_error& e) {
      // There is no limit on these repetitions: giving up would reveal how many
      // samples fail.
      failed_passes.push_back(e.id);
      taken.executor.reset();
      residents().lose(taken.index, e.what());
      taken.executor = start_executor(taken.index);
    } catch (const executor_lost_error& e) {
      taken.executor.reset();
      // Only a job that needs one of its vectors fails for that reason.
      residents().lose(taken.index,
                       std::string{e.what()}
                         + "\nThe executor's GPU held weights or optimizer "
                           "state, so continue from the last snapshot with "
                           "'resume'");
      throw;
    }
  }
}

void python_executor_pool::run_in(std::optional<size_t> wanted,
                                  const std::string& kind,
                                  const job_function& job) {
  auto& taken = acquire(kind, wanted);
  auto release = c10::make_scope_exit([&] {
    std::lock_guard lock{mutex_};
    taken.is_busy = false;
    released_.notify_all();
  });
  try {
    retry_on_executor_exit([&] {
      if (taken.executor == nullptr)
        taken.executor = start_executor(taken.index);
      attempt(taken, job);
    });
  } catch (const executor_lost_error& e) {
    std::lock_guard lock{mutex_};
    losses_.emplace(kind, e);
    throw;
  }
}

size_t python_executor_pool::home_of(int64_t affinity) {
  std::lock_guard lock{mutex_};
  auto count = std::min(slots_.size(), limit_);
  return homes_.emplace(affinity, homes_.size() % count).first->second;
}

std::unique_ptr<python_executor>
python_executor_pool::start_executor(size_t index) const {
  auto config = config_;
  config.settings.device_slot = own_device_share().slot(index);
  std::unique_ptr<python_executor> result;
  retry_on_executor_exit(
    [&] { result = std::make_unique<python_executor>(config, index); });
  if (result->description_hash() != description_hash_)
    throw input_error(
      "task.python: two executors built different models or data; do not edit "
      "the task during a run, and seed every random generator that it creates "
      "(the global ones of torch, NumPy and random are already seeded)");
  return result;
}

python_executor_pool::slot*
python_executor_pool::find_free(std::optional<size_t> wanted) {
  // A job with a slot of its own waits for that, even if others are free.
  if (wanted)
    return slots_[*wanted].is_busy ? nullptr : &slots_[*wanted];
  auto count = std::min(slots_.size(), limit_);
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
                              std::optional<size_t> wanted) {
  std::unique_lock lock{mutex_};
  slot* result = nullptr;
  while ((result = find_free(wanted)) == nullptr)
    released_.wait(lock);
  if (auto loss = losses_.find(kind); loss != losses_.end())
    throw loss->second;
  result->is_busy = true;
  return *result;
}

} // namespace caps
