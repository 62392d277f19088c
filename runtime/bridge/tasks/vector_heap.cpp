// Places the vectors of a request where a Python executor can reach them.

#include "runtime/bridge/tasks/vector_heap.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/range_copy.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <utility>

namespace caps {

shared_vector vector_heap::copy_of(const at::Tensor& source,
                                   at::ScalarType dtype) {
  auto result = empty(source.numel(), dtype);
  copy(result.tensor, source);
  return result;
}

shared_vector vector_heap::input(const at::Tensor& vector,
                                 at::ScalarType dtype) {
  auto result = output(vector, dtype);
  copy(result.tensor, vector);
  return result;
}

shared_vector vector_heap::output(const at::Tensor& vector,
                                  at::ScalarType dtype) {
  auto found = vector.scalar_type() == dtype ? find(vector) : std::nullopt;
  return found ? *std::move(found) : empty(vector.numel(), dtype);
}

void vector_heap::copy(const at::Tensor& target, const at::Tensor& source) {
  if (source.numel() == 0 || target.is_same(source))
    return;
  if (source.numel() != target.numel())
    throw error(fmt::format("cannot copy {} elements to a vector of {}",
                            source.numel(), target.numel()));
  count_copy(target.nbytes());
  if (target.is_cpu() && source.is_cpu())
    return copy_range(source, 0, target, 0, source.numel());
  // The result of a pending step is already the node's. Advancing its version
  // would look like a protocol's write; see `in_place_guard`.
  target.variable_data().copy_(source);
}

shared_vector device_heap::empty(int64_t numel, at::ScalarType dtype) {
  auto tensor = at::empty({numel}, at::device(device_).dtype(dtype));
  auto address = reinterpret_cast<int64_t>(tensor.data_ptr());
  return {std::move(tensor), address};
}

std::optional<shared_vector> device_heap::find(const at::Tensor& vector) const {
  if (vector.device() != device_ || !vector.is_contiguous())
    return std::nullopt;
  return shared_vector{vector, reinterpret_cast<int64_t>(vector.data_ptr())};
}

} // namespace caps
