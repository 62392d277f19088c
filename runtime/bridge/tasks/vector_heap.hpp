#pragma once

#include <ATen/core/Tensor.h>

#include <optional>

namespace caps {

/// A vector in a `vector_heap`.
struct shared_vector {
  at::Tensor tensor{};
  /// Its place in the heap, in bytes.
  int64_t offset = 0;
};

/// Memory that both the runtime and a Python executor can address, so that a
/// request can name a vector by its offset instead of copying it. The other end
/// is _executor/transport/heap.py. Thread-safe.
class vector_heap {
public:
  virtual ~vector_heap() = default;

  /// Returns a vector with undefined contents.
  virtual shared_vector empty(int64_t numel, at::ScalarType dtype) = 0;

  /// Returns the place of `vector` if an executor can use it where it is.
  virtual std::optional<shared_vector> find(const at::Tensor& vector) const = 0;

  /// Returns a new vector with the values of `source`.
  shared_vector copy_of(const at::Tensor& source, at::ScalarType dtype);

  /// Returns a vector that an executor can read: `vector` itself if it is in
  /// this heap and has this dtype, or else a copy.
  shared_vector input(const at::Tensor& vector, at::ScalarType dtype);

  /// Returns a vector that an executor can write: like `input`, but no values
  /// are copied. Afterwards, `copy` the result to `vector`.
  shared_vector output(const at::Tensor& vector, at::ScalarType dtype);

  /// Copies between vectors of equal length and of any dtype and device. Does
  /// nothing if both are the same tensor.
  void copy(const at::Tensor& target, const at::Tensor& source);

private:
  virtual void count_copy(size_t /*bytes*/) {}
};

/// The memory of a GPU, for an executor within this process. An offset is an
/// address there. Both sides use the device's default stream.
class device_heap final : public vector_heap {
public:
  explicit device_heap(c10::Device device) : device_(device) {}

  shared_vector empty(int64_t numel, at::ScalarType dtype) override;
  std::optional<shared_vector> find(const at::Tensor& vector) const override;

private:
  c10::Device device_;
};

} // namespace caps
