// A thread pool for gradient and evaluation jobs. A thread that waits for a job
// runs it itself if no other thread has begun it, so a pool also works without
// threads.

#include "actors/compute/compute_pool.hpp"

#include "models/tensor/threads.hpp"

namespace caps {

compute_pool::compute_pool(size_t threads) : lazy_jobs_max_(2 * threads) {
  threads_.reserve(threads);
  for (size_t i = 0; i < threads; ++i)
    threads_.emplace_back([this] { run(); });
}

compute_pool::~compute_pool() {
  {
    std::lock_guard lock{mutex_};
    closing_ = true;
    queue_.clear();
  }
  queued_.notify_all();
  for (auto& thread : threads_)
    thread.join();
}

compute_pool::ticket compute_pool::make_job(compute_work work, callback done) {
  auto result = std::make_shared<job>();
  result->work = std::move(work);
  result->done = std::move(done);
  // Let a crash report from the compute thread name the submitting node.
  result->site = {.node = current_call_site().node,
                  .step = current_call_site().step,
                  .function = "a computation"};
  return result;
}

compute_pool::ticket compute_pool::submit(compute_work work, callback done,
                                          ticket after) {
  auto result = make_job(std::move(work), std::move(done));
  result->after = std::move(after);
  {
    std::lock_guard lock{mutex_};
    queue_.push_back(result);
  }
  queued_.notify_one();
  return result;
}

compute_pool::ticket compute_pool::submit_lazily(compute_work work,
                                                 std::chrono::nanoseconds due) {
  auto result = make_job(std::move(work), {});
  {
    std::lock_guard lock{mutex_};
    result->lazy_place = lazy_.emplace(due, result);
  }
  queued_.notify_one();
  return result;
}

bool compute_pool::has_ended(const ticket& handle) noexcept {
  return !handle || handle->ended;
}

void compute_pool::finish(const ticket& handle) {
  if (has_ended(handle) && !(handle && handle->lazy_place))
    return;
  std::unique_lock lock{mutex_};
  if (auto place = std::exchange(handle->lazy_place, std::nullopt)) {
    lazy_.erase(*place); // makes room for the next lazy job
    queued_.notify_one();
  } else {
    // Without threads, run the earlier jobs first, to keep the submission
    // order.
    while (threads_.empty() && !handle->begun)
      compute(pop_next(), lock);
  }
  if (!handle->begun)
    compute(handle, lock);
  ended_.wait(lock, [&] { return handle->ended.load(); });
}

void compute_pool::wait(const ticket& handle) {
  finish(handle);
  if (handle && handle->failure)
    std::rethrow_exception(handle->failure);
}

compute_pool::ticket compute_pool::pop_next() {
  for (auto i = queue_.begin(); i != queue_.end();) {
    if (!has_ended((*i)->after)) {
      ++i;
      continue;
    }
    auto first = std::move(*i);
    i = queue_.erase(i);
    if (!first->begun)
      return first;
  }
  size_t begun = 0;
  for (auto i = lazy_.begin(); i != lazy_.end() && begun < lazy_jobs_max_;) {
    auto next = i->second.lock();
    if (next && !next->begun)
      return next;
    begun += next ? 1 : 0;
    i = next ? std::next(i) : lazy_.erase(i);
  }
  return nullptr;
}

void compute_pool::run() {
  init_math_threads();
  std::unique_lock lock{mutex_};
  for (;;) {
    ticket next;
    queued_.wait(lock,
                 [&] { return closing_ || (next = pop_next()) != nullptr; });
    if (closing_)
      return;
    compute(next, lock);
  }
}

void compute_pool::compute(const ticket& handle,
                           std::unique_lock<std::mutex>& lock) {
  handle->begun = true;
  lock.unlock();
  std::exception_ptr failure;
  try {
    call_scope scope{handle->site};
    handle->work();
  } catch (...) {
    failure = std::current_exception();
  }
  // Release the task's resources (mainly tensors) before signaling completion.
  handle->work = nullptr;
  auto done = std::move(handle->done);
  lock.lock();
  handle->failure = failure;
  handle->ended = true;
  ended_.notify_all();
  if (!queue_.empty()) // a job may have been waiting for this one
    queued_.notify_one();
  if (done) {
    lock.unlock();
    done(handle);
    lock.lock();
  }
}

} // namespace caps
