// Tracks which vectors an optimizer step is still computing. A vector is
// identified by its address.

#include "runtime/bridge/tasks/pending_steps.hpp"

namespace caps {

namespace {

/// Empty vectors, as of a model without shared parameters, have no address.
void* key_of(const at::Tensor& vector) {
  return vector.numel() > 0 ? vector.data_ptr() : vector.unsafeGetTensorImpl();
}

} // namespace

void pending_steps::begin(const at::Tensor& vector,
                          std::shared_future<void> step) {
  std::lock_guard lock{mutex_};
  entries_[key_of(vector)] = {vector, std::move(step)};
}

void pending_steps::end(const at::Tensor& vector) {
  std::lock_guard lock{mutex_};
  entries_.erase(key_of(vector));
}

void pending_steps::await(const at::Tensor& vector) const {
  std::unique_lock lock{mutex_};
  auto known = entries_.find(key_of(vector));
  if (known == entries_.end())
    return;
  auto step = known->second.step;
  lock.unlock();
  step.get();
}

} // namespace caps
