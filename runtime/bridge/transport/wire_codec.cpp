// Encodes and decodes the messages between the runtime and its Python
// subprocesses. A message is the name of a plain struct, followed by its fields
// in order. This file handles the basic types; the header handles containers
// and structs. Both ends are on one host, so numbers have its byte order.

#include "runtime/bridge/transport/wire_codec.hpp"

#include "messages/base/errors.hpp"
#include "models/io/safetensors_header.hpp"

#include <ATen/ops/empty.h>
#include <c10/util/Type.h>

#include <fmt/format.h>

#include <cstring>

namespace caps {

std::string unqualified_name(const std::type_info& type) {
  auto name = c10::demangle(type.name());
  return name.substr(name.rfind(':') + 1);
}

// -- writing ------------------------------------------------------------------

void wire_writer::append(const void* data, size_t size) {
  if (size > 0)
    output_.append(static_cast<const char*>(data), size);
}

void wire_writer::write(int32_t value) {
  write(int64_t{value});
}

void wire_writer::write(bool value) {
  append(&value, sizeof value);
}

void wire_writer::write(int64_t value) {
  append(&value, sizeof value);
}

void wire_writer::write(uint64_t value) {
  append(&value, sizeof value);
}

void wire_writer::write(double value) {
  append(&value, sizeof value);
}

void wire_writer::write(const std::string& text) {
  write(text.size());
  output_ += text;
}

void wire_writer::write(at::ScalarType dtype) {
  write(std::string{dtype_name(dtype)});
}

void wire_writer::write(const at::Tensor& tensor) {
  auto host = tensor.cpu().contiguous();
  fields(host.scalar_type(), host.sizes().vec());
  append(host.data_ptr(), host.nbytes());
}

// -- reading ------------------------------------------------------------------

wire_reader::wire_reader(std::string_view message)
  : message_(message), rest_(message) {
  name_ = take_text();
}

void wire_reader::fail(std::string_view problem) const {
  throw error(fmt::format(
    "the message '{}' of a Python executor is malformed at byte {} of {}: {}; "
    "check that the Python code does not write to descriptors that it has not "
    "opened",
    name_, message_.size() - rest_.size(), message_.size(), problem));
}

std::string_view wire_reader::take(size_t size) {
  if (size > rest_.size())
    fail("it ends within a field");
  return std::exchange(rest_, rest_.substr(size)).substr(0, size);
}

std::string_view wire_reader::take_text() {
  return take(next<size_t>());
}

void wire_reader::read(bool& value) {
  value = take(1).front() != 0;
}

void wire_reader::read(int32_t& value) {
  auto wide = next<int64_t>();
  if (!std::in_range<int32_t>(wide))
    throw error(fmt::format("{}: {} is out of range", name_, wide));
  value = static_cast<int32_t>(wide);
}

void wire_reader::read(int64_t& value) {
  std::memcpy(&value, take(sizeof value).data(), sizeof value);
}

void wire_reader::read(uint64_t& value) {
  std::memcpy(&value, take(sizeof value).data(), sizeof value);
}

void wire_reader::read(double& value) {
  std::memcpy(&value, take(sizeof value).data(), sizeof value);
}

void wire_reader::read(std::string& text) {
  text = take_text();
}

void wire_reader::read(at::ScalarType& dtype) {
  auto found = take_text();
  for (auto known :
       {at::kFloat, at::kDouble, at::kHalf, at::kBFloat16, at::kLong, at::kInt,
        at::kShort, at::kChar, at::kByte, at::kBool}) {
    dtype = known;
    if (dtype_name(known) == found)
      return;
  }
  fail("a dtype is unknown");
}

void wire_reader::read(at::Tensor& tensor) {
  auto dtype = next<at::ScalarType>();
  auto shape = next<std::vector<int64_t>>();
  // Check the size against the message before allocating the tensor.
  size_t size = c10::elementSize(dtype);
  for (auto extent : shape)
    if (extent < 0 || __builtin_mul_overflow(size, extent, &size))
      fail("a tensor has an invalid shape");
  auto content = take(size);
  tensor = at::empty(shape, at::dtype(dtype));
  content.copy(static_cast<char*>(tensor.data_ptr()), size);
}

} // namespace caps
