// Converts each field of a C++ message struct to the named tensors and scalars
// that travel (`put`), and back with checks (`take`). Empty strings and lists
// are not sent.

#include "actors/protocols/core/field_types.hpp"

#include "actors/protocols/core/compressed_payload.hpp"
#include "messages/base/errors.hpp"

#include <ATen/ops/empty.h>

#include <fmt/format.h>

#include <cmath>
#include <cstring>
#include <iterator>

namespace caps::typed {

namespace {

template <class List>
void put_list(named_values& values, std::string_view name, const List& list,
              at::ScalarType type) {
  if (list.empty())
    return;
  auto tensor = at::empty({std::ssize(list)}, type);
  std::memcpy(tensor.data_ptr(), list.data(), tensor.nbytes());
  put(values, name, tensor);
}

template <class List>
void take_list(const named_values& values, std::string_view name, List& list,
               at::ScalarType type) {
  list.clear();
  if (!values.contains(name))
    return;
  auto tensor = values[name].cpu().contiguous();
  if (tensor.dim() != 1 || tensor.scalar_type() != type)
    throw error(fmt::format("message field '{}' is {}, not {}", name,
                            describe_tensor(tensor),
                            describe_shape(type, {tensor.numel()})));
  const auto* first
    = static_cast<const typename List::value_type*>(tensor.data_ptr());
  list.assign(first, first + tensor.numel());
}

} // namespace

void put(named_values& values, std::string_view name, const at::Tensor& value) {
  values.set({std::string{name}, value});
}

void take(const named_values& values, std::string_view name,
          at::Tensor& value) {
  value = values[name];
}

void put(named_values& values, std::string_view name, double value) {
  values.set({std::string{name}, value});
}

void take(const named_values& values, std::string_view name, double& value) {
  value = values.scalar(name);
}

void put(named_values& values, std::string_view name, int64_t value) {
  // The struct gives the receiver the type. An integer that a float64 holds
  // exactly therefore travels as one, which takes fewer bytes.
  if (auto real = static_cast<double>(value); std::abs(real) < 0x1p53)
    put(values, name, real);
  else
    values.set({std::string{name}, value});
}

void take(const named_values& values, std::string_view name, int64_t& value) {
  value = values.integer(name);
}

void put(named_values& values, std::string_view name,
         std::chrono::nanoseconds value) {
  write_field(values, name, value.count());
}

void take(const named_values& values, std::string_view name,
          std::chrono::nanoseconds& value) {
  int64_t count = 0;
  take(values, name, count);
  value = std::chrono::nanoseconds{count};
}

void put(named_values& values, std::string_view name,
         const std::string& value) {
  put_list(values, std::string{name} + text_suffix, value, at::kByte);
}

void take(const named_values& values, std::string_view name,
          std::string& value) {
  take_list(values, std::string{name} + text_suffix, value, at::kByte);
}

void put(named_values& values, std::string_view name,
         const std::vector<int64_t>& value) {
  put_list(values, name, value, at::kLong);
}

void take(const named_values& values, std::string_view name,
          std::vector<int64_t>& value) {
  take_list(values, name, value, at::kLong);
}

void put(named_values& values, std::string_view name,
         const std::vector<double>& value) {
  put_list(values, name, value, at::kDouble);
}

void take(const named_values& values, std::string_view name,
          std::vector<double>& value) {
  take_list(values, name, value, at::kDouble);
}

void put(named_values& values, std::string_view name,
         const model_buffers& value) {
  if (value.value.defined())
    put(values, name, value.value);
}

void take(const named_values& values, std::string_view name,
          model_buffers& value) {
  value.value = values.contains(name) ? values[name] : at::Tensor{};
}

void put(named_values& values, std::string_view name,
         const compressed_payload& value) {
  values.set_compressed(std::string{name}, to_unchecked(value));
}

void take(const named_values& values, std::string_view name,
          compressed_payload& value) {
  for (const auto& field : values.compressed_fields())
    if (field.name == name) {
      value = field.value;
      return;
    }
  throw error(fmt::format("the message has no compressed field '{}'", name));
}

void visit_payload(state_visitor& visitor, std::string_view name,
                   compressed_payload& value) {
  auto vector = to_unchecked(value);
  visit_value(visitor, name, vector);
  value = to_payload(vector);
}

void refuse_integer(std::string_view name, int64_t value) {
  throw error(fmt::format(
    "message field '{}' is {}, which its type cannot hold", name, value));
}

} // namespace caps::typed
