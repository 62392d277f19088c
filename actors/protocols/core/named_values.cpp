// The content of a message: tensors and scalars by name, and their conversion
// to and from the `message_body` that travels. A scalar is a bool, int64 or
// float64 tensor without dimensions. Compressed fields and attachments (values
// of a plugin's own C++ types) are kept in separate lists.

#include "actors/protocols/core/named_values.hpp"

#include "actors/node/payload_tensor.hpp"
#include "actors/protocols/core/compressed_payload.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "models/tensor/state_inspector.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/scalar_tensor.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <ranges>
#include <stdexcept>
#include <utility>

namespace caps {

namespace {

// Each scalar travels as 64 bits. Unless those are a float64, a prefix of the
// name gives their type. Names that start with '@' belong to the runtime.
constexpr std::string_view integer_prefix = "@int ";
constexpr std::string_view bool_prefix = "@bool ";

message_field<double> to_scalar_field(const named_values::field& scalar) {
  const auto& [name, value] = scalar;
  if (value.is_floating_point())
    return {name, value.item<double>()};
  auto prefix = value.scalar_type() == at::kBool ? bool_prefix : integer_prefix;
  return {std::string{prefix} + name,
          std::bit_cast<double>(value.item<int64_t>())};
}

named_values::field from_scalar_field(const message_field<double>& scalar) {
  const auto& [name, value] = scalar;
  auto bits = std::bit_cast<int64_t>(value);
  if (name.starts_with(integer_prefix))
    return {name.substr(integer_prefix.size()), bits};
  if (name.starts_with(bool_prefix))
    return {name.substr(bool_prefix.size()), bits != 0};
  return {name, value};
}

} // namespace

at::Tensor widen_scalar(at::Tensor value) {
  if (!value.defined() || value.dim() > 0)
    return value;
  auto type = value.scalar_type();
  if (type != at::kBool)
    type = at::isIntegralType(type, /*includeBool=*/false) ? at::kLong
                                                           : at::kDouble;
  return value.to(at::kCPU, type);
}

named_values::field::field(std::string key, at::Tensor tensor)
  : name(std::move(key)), value(widen_scalar(std::move(tensor))) {}

named_values::field::field(std::string key, const at::Scalar& number)
  : name(std::move(key)), value(at::scalar_tensor(number, number.type())) {}

named_values::named_values(std::initializer_list<field> fields) {
  for (const auto& entry : fields) {
    if (find(entry.name) != nullptr)
      throw error(fmt::format("message field '{}' is given twice", entry.name));
    fields_.push_back(entry);
  }
}

const at::Tensor* named_values::find(std::string_view name) const noexcept {
  auto i = std::ranges::find(fields_, name, &field::name);
  return i != fields_.end() ? &i->value : nullptr;
}

const at::Tensor& named_values::operator[](std::string_view name) const {
  if (auto tensor = find(name))
    return *tensor;
  if (empty())
    throw error(
      fmt::format("the message has no field '{}' because it is empty, as when "
                  "a neighbor has sent nothing yet; test message.empty() first",
                  name));
  auto names = fields_ | std::views::transform(&field::name)
               | std::ranges::to<std::vector>();
  throw error(fmt::format("the message has no field '{}'; its fields: {}", name,
                          names.empty() ? "none" : join(names)));
}

at::Tensor named_values::real(std::string_view name) const {
  const auto& tensor = (*this)[name];
  return tensor.dim() == 0 ? tensor.to(at::kDouble) : tensor;
}

double named_values::scalar(std::string_view name) const {
  const auto& tensor = (*this)[name];
  if (tensor.dim() != 0)
    throw error(fmt::format("message field '{}' is {}, not a scalar", name,
                            describe_tensor(tensor)));
  // `item` goes through the dispatcher twice.
  return tensor.is_cpu() && tensor.scalar_type() == at::kDouble
           ? *tensor.data_ptr<double>()
           : tensor.item<double>();
}

int64_t named_values::integer(std::string_view name) const {
  auto value = scalar(name);
  if (const auto& tensor = (*this)[name]; !tensor.is_floating_point())
    return tensor.item<int64_t>();
  if (!(std::abs(value) <= 0x1p53) || value != std::floor(value))
    throw error(
      fmt::format("message field '{}' is {}, not an integer", name, value));
  return static_cast<int64_t>(value);
}

int64_t named_values::count(std::string_view name) const {
  auto value = integer(name);
  if (value < 0 || value > int64_t{1} << 53)
    throw error(
      fmt::format("message field '{}' is {}, not a count", name, value));
  return value;
}

bool named_values::contains(std::string_view name) const noexcept {
  return find(name) != nullptr
         || std::ranges::any_of(
           compressed_, [&](const auto& entry) { return entry.name == name; });
}

void named_values::erase(std::string_view name) {
  auto has_name = [&](const auto& entry) { return entry.name == name; };
  std::erase_if(fields_, has_name);
  std::erase_if(compressed_, has_name);
}

void named_values::set_compressed(std::string name,
                                  const compressed_vector& value) {
  erase(name);
  compressed_.push_back({std::move(name), to_payload(value)});
}

compressed_vector named_values::compressed(std::string_view name, int64_t numel,
                                           at::ScalarType type) const {
  for (const auto& entry : compressed_)
    if (entry.name == name)
      return to_compressed(entry.value, numel, type);
  throw error(fmt::format("the message has no compressed field '{}'", name));
}

void named_values::set(field added) {
  std::erase_if(compressed_,
                [&](const auto& entry) { return entry.name == added.name; });
  auto i = std::ranges::find(fields_, added.name, &field::name);
  if (i != fields_.end())
    *i = std::move(added);
  else
    fields_.push_back(std::move(added));
}

void named_values::visit_state(state_visitor& visitor) {
  // The debugger only displays values, so it needs no list of names.
  if (is_inspector(visitor)) {
    for (auto& entry : fields_)
      visitor.tensor(entry.name, entry.value);
    return;
  }
  // The values have a scope of their own, because any name is allowed.
  auto visit_name = [&](const std::string& index, auto& entry) {
    visitor.bytes(index, entry.name);
  };
  visit_list(visitor, "names", fields_, {"", at::Tensor{}}, visit_name);
  for (auto& entry : fields_)
    visit_value(visitor, "fields." + entry.name, entry.value);
  visit_list(visitor, "compressed_names", compressed_, {}, visit_name);
  for (auto& entry : compressed_) {
    auto value = to_unchecked(entry.value);
    visit_value(visitor, "compressed." + entry.name, value);
    entry.value = to_payload(value);
  }
  if (!attachments_.empty())
    throw error("attached values cannot be kept or declared as state");
}

std::string describe_shape(std::optional<at::ScalarType> type,
                           at::IntArrayRef shape) {
  if (shape.empty())
    return "a scalar";
  std::string name = "a tensor";
  try {
    if (type)
      name = to_string(to_element_type(*type));
  } catch (const std::invalid_argument&) {
    name = toString(*type);
  }
  return fmt::format("{} [{}]", name, fmt::join(shape, ", "));
}

message_body to_body(const named_values& values) {
  message_body result{.compressed = values.compressed_,
                      .attachments = values.attachments_};
  for (const auto& field : values.fields_) {
    if (!field.value.defined())
      throw error(
        fmt::format("message field '{}' is an undefined tensor", field.name));
    try {
      if (field.value.dim() == 0)
        result.scalars.push_back(to_scalar_field(field));
      else
        result.tensors.push_back({field.name, to_payload(field.value)});
    } catch (const std::invalid_argument& e) {
      throw error(fmt::format("cannot send message field '{}': {}", field.name,
                              e.what()));
    }
  }
  return result;
}

named_values to_values(const message_body& body, c10::Device device) {
  named_values result;
  for (const auto& [name, payload] : body.tensors) {
    if (payload.empty())
      throw error(fmt::format("message field '{}' has no tensor", name));
    auto tensor = to_tensor(payload);
    result.set({name, tensor.device() == device ? tensor : tensor.to(device)});
  }
  for (const auto& scalar : body.scalars)
    result.set(from_scalar_field(scalar));
  result.compressed_ = body.compressed;
  result.attachments_ = body.attachments;
  return result;
}

std::string describe_tensor(const at::Tensor& tensor) {
  return tensor.defined() ? describe_shape(tensor.scalar_type(), tensor.sizes())
                          : "an undefined tensor";
}

} // namespace caps
