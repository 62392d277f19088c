#include "models/tensor/flat_buffer.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Maximum pool size. Further old versions are freed by their last holder.
constexpr size_t spare_max = 6;

bool unshared(const at::Tensor& x) {
  return x.use_count() == 1 && x.storage().use_count() == 1;
}

} // namespace

flat_buffer::flat_buffer(int64_t numel, at::TensorOptions options)
  : current_(at::zeros({numel}, options)) {}

flat_buffer::flat_buffer(at::Tensor first)
  : current_(std::move(first)), borrowed_(!unshared(current_)) {}

bool flat_buffer::is_own() const {
  return !borrowed_ && unshared(current_);
}

at::Tensor flat_buffer::target() {
  if (is_own())
    return current_;
  auto free = std::find_if(spare_.begin(), spare_.end(), unshared);
  if (free == spare_.end())
    return at::empty_like(current_);
  auto result = std::move(*free);
  spare_.erase(free);
  return result;
}

void flat_buffer::commit(at::Tensor next) {
  ++version_;
  if (next.is_same(current_))
    return;
  if (!borrowed_ && spare_.size() < spare_max)
    spare_.push_back(std::move(current_));
  current_ = std::move(next);
  borrowed_ = false;
}

void flat_buffer::adopt(at::Tensor borrowed) {
  commit(std::move(borrowed));
  borrowed_ = true;
}

at::Tensor flat_buffer::writable() {
  ++version_;
  if (!is_own()) {
    auto next = target();
    next.copy_(current_);
    commit(std::move(next));
  }
  return current_;
}

} // namespace caps
