// Copies between flat vectors with little overhead, for code that runs at every
// training step, such as the copy of a model into the shared memory of a Python
// executor. `from` and `to` are offsets in elements.

#include "models/tensor/range_copy.hpp"

#include <cstddef>
#include <cstring>

namespace caps {

void copy_range(const at::Tensor& source, int64_t from,
                const at::Tensor& target, int64_t to, int64_t numel) {
  if (numel == 0 || (source.is_same(target) && from == to))
    return;
  // Copy the bytes directly if possible. This is faster than LibTorch's loop,
  // and for a short range it costs less than creating the tensor views.
  auto is_plain = [&](const at::Tensor& vector, int64_t first) {
    return vector.is_cpu() && vector.is_contiguous()
           && vector.dtype() == target.dtype()
           && first + numel <= vector.numel();
  };
  if (is_plain(source, from) && is_plain(target, to)) {
    auto size = target.element_size();
    std::memmove(static_cast<std::byte*>(target.data_ptr()) + to * size,
                 static_cast<std::byte*>(source.data_ptr()) + from * size,
                 static_cast<size_t>(numel * size));
    return;
  }
  auto narrowed = [&](const at::Tensor& vector, int64_t first) -> at::Tensor {
    if (first == 0 && numel == vector.numel())
      return vector;
    return vector.narrow(0, first, numel);
  };
  narrowed(target, to).copy_(narrowed(source, from));
}

bool has_tail(const at::Tensor& vector, int64_t from, const at::Tensor& tail) {
  return vector.is_cpu() && vector.is_contiguous() && tail.is_cpu()
         && tail.is_contiguous() && vector.dtype() == tail.dtype()
         && vector.numel() - from == tail.numel()
         && std::memcmp(static_cast<std::byte*>(vector.data_ptr())
                          + from * vector.element_size(),
                        tail.data_ptr(), tail.nbytes())
              == 0;
}

} // namespace caps
