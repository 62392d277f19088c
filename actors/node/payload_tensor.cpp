// Conversions between LibTorch tensors and the `tensor_payload` of messages.
// They share memory instead of copying it. While a `shared_payloads` guard
// exists, one tensor always yields the same storage, by which the transport
// recognizes a payload that it need send to a host only once.

#include "actors/node/payload_tensor.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/from_blob.h>

#include <cstring>
#include <stdexcept>
#include <typeinfo>
#include <utility>

namespace caps {

namespace {

/// Payload storage backed by a tensor.
class tensor_storage final : public payload_storage {
public:
  explicit tensor_storage(at::Tensor values) : tensor_(std::move(values)) {}

  const std::byte* host_data() const noexcept override {
    if (!tensor_.is_cpu())
      return nullptr;
    return static_cast<const std::byte*>(tensor_.data_ptr());
  }

  void copy_to(std::byte* destination) const override {
    auto host = tensor_.cpu();
    // An empty tensor has a null data pointer.
    if (host.nbytes() > 0)
      std::memcpy(destination, host.data_ptr(), host.nbytes());
  }

  const at::Tensor& tensor() const noexcept { return tensor_; }

private:
  at::Tensor tensor_;
};

constexpr std::pair<element_type, at::ScalarType> payload_dtypes[]{
  {element_type::float32, at::kFloat}, {element_type::float64, at::kDouble},
  {element_type::int64, at::kLong},    {element_type::uint8, at::kByte},
  {element_type::float16, at::kHalf},  {element_type::bfloat16, at::kBFloat16},
  {element_type::int32, at::kInt},     {element_type::int16, at::kShort},
  {element_type::int8, at::kChar}};

at::ScalarType to_scalar_type(element_type type) {
  for (const auto& [element, dtype] : payload_dtypes)
    if (element == type)
      return dtype;
  throw std::invalid_argument("unknown element type of a payload");
}

/// Returns a view of the same memory with a different dtype.
at::Tensor reinterpret_tensor(const at::Tensor& tensor, at::ScalarType type,
                              at::IntArrayRef extents) {
  return at::for_blob(tensor.data_ptr(), extents)
    .deleter([tensor](void*) {})
    .options(tensor.options().dtype(type))
    .target_device(tensor.device())
    .make_tensor();
}

tensor_payload wrap_tensor(const at::Tensor& tensor) {
  auto type = to_element_type(tensor.scalar_type());
  auto storage = std::make_shared<tensor_storage>(tensor.contiguous());
  if (tensor.dim() == 1)
    return {type, tensor.numel(), std::move(storage)};
  return {type, tensor.sizes().vec(), std::move(storage)};
}

thread_local shared_payloads* innermost_shared_payloads = nullptr;

} // namespace

const at::Tensor* tensor_in(const payload_storage& storage) noexcept {
  // The class is final, and comparing `typeid` is faster than `dynamic_cast`.
  return typeid(storage) == typeid(tensor_storage)
           ? &static_cast<const tensor_storage&>(storage).tensor()
           : nullptr;
}

element_type to_element_type(at::ScalarType type) {
  for (const auto& [element, dtype] : payload_dtypes)
    if (dtype == type)
      return element;
  throw std::invalid_argument(std::string{"unsupported payload element type "}
                              + toString(type));
}

shared_payloads::shared_payloads() noexcept
  : outer_(std::exchange(innermost_shared_payloads, this)) {}

shared_payloads::~shared_payloads() {
  innermost_shared_payloads = outer_;
}

tensor_payload to_payload(const at::Tensor& tensor) {
  if (innermost_shared_payloads == nullptr || !tensor.is_contiguous())
    return wrap_tensor(tensor);
  auto& entry
    = innermost_shared_payloads->payloads_[tensor.unsafeGetTensorImpl()];
  if (entry.empty())
    entry = wrap_tensor(tensor);
  return entry;
}

at::Tensor to_tensor(const tensor_payload& payload) {
  auto type = to_scalar_type(payload.type());
  const auto& storage = payload.storage();
  if (storage == nullptr)
    return at::empty({0}, type);
  at::IntArrayRef extents{payload.shape().data(), payload.shape().size()};
  if (const auto* tensor = tensor_in(*storage)) {
    // A locally wrapped tensor is returned unchanged. Data from another process
    // may arrive as a byte tensor on a device.
    if (tensor->scalar_type() == type)
      return *tensor;
    return reinterpret_tensor(*tensor, type, extents);
  }
  auto data = const_cast<std::byte*>(storage->host_data());
  auto keep_alive = [storage](void*) {};
  return at::from_blob(data, extents, keep_alive, type);
}

} // namespace caps
