#pragma once

#include <ATen/core/Tensor.h>

#include <future>
#include <map>
#include <mutex>

namespace caps {

/// Knows the vectors that an optimizer step in a Python executor is still
/// computing. It holds a reference to each, so a `flat_buffer` never modifies
/// it. Thread-safe.
class pending_steps {
public:
  /// Notes that `step` computes `vector`. On success, it calls `end`.
  void begin(const at::Tensor& vector, std::shared_future<void> step);
  void end(const at::Tensor& vector);

  /// Waits for the step that computes `vector`, if there is one. Takes the step
  /// on this thread if it has not begun, and rethrows its exception.
  void await(const at::Tensor& vector) const;

private:
  struct entry {
    at::Tensor vector;
    std::shared_future<void> step;
  };

  mutable std::mutex mutex_;
  /// By the address of the vector.
  std::map<const void*, entry> entries_;
};

} // namespace caps
