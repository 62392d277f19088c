// Tracks which vectors an optimizer step is still computing, and which are on
// the GPU of a Python executor. A vector is identified by its address.

#include "runtime/bridge/resident_vectors.hpp"

#include "models/training/task.hpp"

namespace caps {

namespace {

/// Empty vectors, as of a model without shared parameters, have no address.
void* key_of(const at::Tensor& vector) {
  return vector.numel() > 0 ? vector.data_ptr() : vector.unsafeGetTensorImpl();
}

bool is_last_reference(const at::Tensor& vector) {
  return vector.use_count() == 1 && vector.storage().use_count() == 1;
}

} // namespace

resident_vectors::entry& resident_vectors::entry_of(const at::Tensor& vector) {
  return entries_.try_emplace(key_of(vector), entry{vector}).first->second;
}

void resident_vectors::begin_step(const at::Tensor& vector,
                                  std::shared_future<void> step) {
  std::lock_guard lock{mutex_};
  entry_of(vector).step = std::move(step);
}

void resident_vectors::end_step(const at::Tensor& vector) {
  std::lock_guard lock{mutex_};
  auto& known = entry_of(vector);
  known.step = {};
  if (known.executors.empty())
    entries_.erase(key_of(vector));
}

void resident_vectors::await(const at::Tensor& vector) const {
  std::unique_lock lock{mutex_};
  auto known = entries_.find(key_of(vector));
  if (known == entries_.end() || !known->second.step.valid())
    return;
  auto step = known->second.step;
  lock.unlock();
  step.get();
}

void resident_vectors::add(const at::Tensor& vector, size_t executor,
                           bool is_only_copy, std::optional<series> kind) {
  std::lock_guard lock{mutex_};
  auto& known = entry_of(vector);
  known.executors.insert(executor);
  if (is_only_copy)
    known.only_holder = executor;
  if (kind)
    known.kind = std::move(kind);
}

std::vector<at::Tensor> resident_vectors::held_by(size_t executor) {
  std::lock_guard lock{mutex_};
  // An executor may write an evicted vector to its memory until it learns that
  // the vector is free. So each executor's own job must remove it.
  std::vector<at::Tensor> result;
  for (auto i = entries_.begin(); i != entries_.end();) {
    auto& known = i->second;
    if (is_last_reference(known.vector))
      known.executors.erase(executor);
    else if (known.executors.contains(executor))
      result.push_back(known.vector);
    auto is_unused = known.executors.empty() && is_last_reference(known.vector);
    i = is_unused ? entries_.erase(i) : std::next(i);
  }
  return result;
}

std::optional<size_t>
resident_vectors::only_holder(const at::Tensor& vector) const {
  std::lock_guard lock{mutex_};
  auto known = entries_.find(key_of(vector));
  if (known == entries_.end())
    return std::nullopt;
  if (!known->second.loss.empty())
    throw lost_vector_error(known->second.loss);
  return known->second.only_holder;
}

void resident_vectors::note_fetched(const at::Tensor& vector) {
  std::lock_guard lock{mutex_};
  entry_of(vector).only_holder.reset();
}

void resident_vectors::lose(size_t executor, const std::string& message) {
  std::lock_guard lock{mutex_};
  for (auto& [address, known] : entries_) {
    known.executors.erase(executor);
    if (known.only_holder == executor && !is_last_reference(known.vector))
      known.loss = message;
  }
}

void resident_vectors::note_read(const at::Tensor& vector) {
  std::lock_guard lock{mutex_};
  if (auto known = entries_.find(key_of(vector));
      known != entries_.end() && known->second.kind)
    reads_[*known->second.kind] |= 1;
}

bool resident_vectors::is_usually_read(const series& kind) {
  std::lock_guard lock{mutex_};
  auto& reads = reads_[kind];
  return (std::exchange(reads, reads << 1) & 0b11) == 0b11;
}

} // namespace caps
