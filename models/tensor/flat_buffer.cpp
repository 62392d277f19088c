// A copy-on-write flat tensor. A node can hand its parameters to a message or
// job without a copy.

#include "models/tensor/flat_buffer.hpp"

#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros.h>

#include <utility>

namespace caps {

namespace {

/// Whether no other handle or view refers to the tensor's memory.
bool unshared(const at::Tensor& tensor) {
  return tensor.use_count() == 1 && tensor.storage().use_count() == 1;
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
  return is_own() ? read() : at::empty_like(current_);
}

void flat_buffer::commit(at::Tensor next) {
  ++version_;
  fetch_ = {};
  if (next.is_same(current_))
    return;
  current_ = std::move(next);
  borrowed_ = false;
}

void flat_buffer::commit_remote(at::Tensor next,
                                std::function<void(const at::Tensor&)> fetch) {
  commit(std::move(next));
  remote_version_ = version_;
  fetch_ = std::move(fetch);
}

void flat_buffer::adopt(at::Tensor borrowed) {
  commit(std::move(borrowed));
  borrowed_ = true;
}

at::Tensor flat_buffer::writable() {
  ++version_;
  if (!is_own()) {
    auto next = target();
    next.copy_(read());
    commit(std::move(next));
  }
  return read();
}

} // namespace caps
