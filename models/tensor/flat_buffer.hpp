#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace caps {

/// A copy-on-write flat tensor. It lets a node hand its parameters to a
/// message, a gradient job or an evaluation without copying them. While anybody
/// else holds the current version, a writer gets a new tensor instead, so
/// shared versions never change. The last holder of an old version frees it.
///
/// Not thread-safe, but other threads may hold and read shared versions.
class flat_buffer {
public:
  /// A zero tensor of `numel` elements.
  flat_buffer(int64_t numel, at::TensorOptions options);

  /// Starts with `first`. If it is already shared, it is never modified.
  explicit flat_buffer(at::Tensor first);

  /// The current version. Copies of the handle keep this version alive and
  /// unchanged. Waits for the values of a `commit_remote`.
  const at::Tensor& read() const noexcept {
    if (fetch_)
      std::exchange(fetch_, {})(current_);
    return current_;
  }

  /// Like `read`, but the values may not have arrived. Use it for the shape, or
  /// to pass the tensor back to the task.
  const at::Tensor& handle() const noexcept { return current_; }

  /// Returns the output tensor for the next version; pass it to `commit`. If
  /// the current version is unshared, this is the same tensor, so `next =
  /// f(current)` must work element-wise in place. Otherwise its contents are
  /// undefined.
  at::Tensor target();

  /// Makes `next` (from `target`) the current version.
  void commit(at::Tensor next);

  /// Like `commit`, for a result that a Python executor may still compute.
  /// The first `read` calls `fetch`, which must not throw.
  void commit_remote(at::Tensor next,
                     std::function<void(const at::Tensor&)> fetch);

  /// Whether the current version is that of a `commit_remote`.
  bool is_remote() const noexcept { return remote_version_ == version_; }

  /// Calls `write(target())` and commits the result.
  template <class F>
  void renew(F write) {
    if (is_own()) {
      write(read());
      ++version_;
    } else {
      auto next = target();
      write(std::as_const(next));
      commit(std::move(next));
    }
  }

  /// Makes an externally owned tensor the current version. It is never
  /// modified.
  void adopt(at::Tensor borrowed);

  /// Returns the current version for in-place writes, copying it first if it is
  /// shared.
  at::Tensor writable();

  /// Starts at 0, and increases whenever the contents may have changed.
  uint64_t version() const noexcept { return version_; }

private:
  /// Whether the current version may be written to.
  bool is_own() const;

  at::Tensor current_;
  bool borrowed_ = false;
  uint64_t version_ = 0;
  std::optional<uint64_t> remote_version_;
  mutable std::function<void(const at::Tensor&)> fetch_;
};

} // namespace caps
