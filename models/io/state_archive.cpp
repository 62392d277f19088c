// Saves the state of a component as named tensors and restores it, for
// snapshots. A component lists its fields once, to a visitor: `state_writer`
// reads them, and `state_reader` overwrites them.

#include "models/io/state_archive.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/parameter_layout.hpp"
#include "models/tensor/state_values.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/full.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cassert>
#include <cstring>
#include <iomanip>
#include <sstream>

namespace caps {

namespace {

/// Metadata key of the names of undefined tensors, one per line.
constexpr const char* undefined_key = "caps.undefined";

/// Lists and bytes are stored as 1-D int64 or uint8 tensors. A real tensor of
/// that form is marked by a metadata key with this prefix and its name.
constexpr const char* tensor_key_prefix = "caps.tensor.";

bool looks_like_list(const at::Tensor& value) {
  return value.dim() == 1
         && (value.scalar_type() == at::kByte
             || value.scalar_type() == at::kLong);
}

template <class T>
at::Tensor vector_tensor(const T* data, size_t size, at::ScalarType dtype) {
  auto result = at::empty({static_cast<int64_t>(size)}, dtype);
  if (size > 0)
    std::memcpy(result.data_ptr(), data, size * sizeof(T));
  return result;
}

/// Formats a tensor's dtype and shape, as in "F32 [3, 2]".
std::string kind_text(const at::Tensor& value) {
  return fmt::format("{} {}", dtype_name(value.scalar_type()),
                     shape_text(value.sizes().vec()));
}

} // namespace

void scoped_visitor::enter(std::string_view name) {
  ends_.push_back(prefix_.size());
  prefix_ += name;
  prefix_ += '.';
}

void scoped_visitor::leave() {
  assert(!ends_.empty());
  prefix_.resize(ends_.back());
  ends_.pop_back();
}

std::string scoped_visitor::full(std::string_view name) const {
  return prefix_ + std::string{name};
}

void state_writer::tensor(std::string_view name, at::Tensor& value) {
  if (value.defined())
    file_.tensors.push_back({full(name), value});
  else
    undefined_.push_back(full(name));
  if (value.defined() && looks_like_list(value))
    file_.metadata[tensor_key_prefix + full(name)] = "";
}

void state_writer::integer(std::string_view name, int64_t& value) {
  file_.tensors.push_back({full(name), at::full({}, value, at::kLong)});
}

void state_writer::real(std::string_view name, double& value) {
  file_.tensors.push_back({full(name), at::full({}, value, at::kDouble)});
}

void state_writer::bytes(std::string_view name, std::string& value) {
  file_.tensors.push_back(
    {full(name), vector_tensor(value.data(), value.size(), at::kByte)});
}

void state_writer::integers(std::string_view name,
                            std::vector<int64_t>& value) {
  file_.tensors.push_back(
    {full(name), vector_tensor(value.data(), value.size(), at::kLong)});
}

tensor_file state_writer::contents() const {
  auto result = file_;
  if (!undefined_.empty())
    result.metadata[undefined_key]
      = fmt::format("{}", fmt::join(undefined_, "\n"));
  return result;
}

bool is_list_or_bytes(const tensor_file& state, const std::string& name,
                      const at::Tensor& value) {
  return looks_like_list(value)
         && !state.metadata.contains(tensor_key_prefix + name);
}

state_reader::state_reader(tensor_file contents, std::string origin,
                           c10::Device device)
  : origin_(std::move(origin)), device_(device) {
  for (auto& entry : contents.tensors)
    tensors_.emplace(std::move(entry.name), std::move(entry.value));
  std::string_view names = contents.metadata[undefined_key];
  while (!names.empty()) {
    auto end = std::min(names.find('\n'), names.size());
    tensors_.emplace(names.substr(0, end), at::Tensor{});
    names.remove_prefix(std::min(end + 1, names.size()));
  }
}

void state_reader::tensor(std::string_view name, at::Tensor& value) {
  auto saved = take(full(name));
  if (checks_shapes_ && saved.defined() && value.defined()
      && (saved.scalar_type() != value.scalar_type()
          || saved.sizes() != value.sizes()))
    throw input_error(
      fmt::format("{} stores '{}' as {}, but this run expects {}", origin_,
                  full(name), kind_text(saved), kind_text(value)));
  if (saved.defined())
    saved = saved.to(value.defined() ? value.device() : device_);
  value = std::move(saved);
}

void state_reader::integer(std::string_view name, int64_t& value) {
  value = *take(full(name), at::kLong, 0).data_ptr<int64_t>();
}

void state_reader::real(std::string_view name, double& value) {
  value = *take(full(name), at::kDouble, 0).data_ptr<double>();
}

void state_reader::bytes(std::string_view name, std::string& value) {
  auto saved = take(full(name), at::kByte, 1);
  value.assign(static_cast<const char*>(saved.data_ptr()), saved.nbytes());
}

void state_reader::integers(std::string_view name,
                            std::vector<int64_t>& value) {
  auto saved = take(full(name), at::kLong, 1);
  auto first = saved.data_ptr<int64_t>();
  value.assign(first, first + saved.numel());
}

bool state_reader::holds_component(std::string_view name) const {
  auto prefix = full(name) + '.';
  auto i = tensors_.lower_bound(prefix);
  return i != tensors_.end() && i->first.starts_with(prefix);
}

void state_reader::finish() const {
  if (!tensors_.empty())
    throw input_error(fmt::format("{} has the unexpected field '{}': it was "
                                  "written by another configuration",
                                  origin_, tensors_.begin()->first));
}

at::Tensor state_reader::take(const std::string& name, at::ScalarType dtype,
                              int64_t dimensions) {
  auto saved = take(name);
  if (!saved.defined() || saved.scalar_type() != dtype
      || saved.dim() != dimensions)
    throw input_error(fmt::format(
      "{} stores '{}' as {}, expected {} with {} dimensions", origin_, name,
      saved.defined() ? kind_text(saved) : "an undefined tensor",
      dtype_name(dtype), dimensions));
  return saved;
}

at::Tensor state_reader::take(const std::string& name) {
  auto i = tensors_.find(name);
  if (i == tensors_.end())
    throw input_error(
      fmt::format("{} is missing '{}': it was written by another configuration",
                  origin_, name));
  auto result = std::move(i->second);
  tensors_.erase(i);
  return result;
}

void visit_unless_zero(state_visitor& visitor, std::string_view name,
                       int64_t& value) {
  // An archive without this field stands for 0, so reset the value before
  // restoring.
  if (is_state_reader(visitor))
    value = 0;
  else if (value == 0)
    return;
  visit_added(visitor, name, [&] { visit_value(visitor, "value", value); });
}

void visit_named_values(state_visitor& visitor, std::string_view name,
                        std::map<std::string, double>& values) {
  if (values.empty() && dynamic_cast<state_writer*>(&visitor) != nullptr)
    return;
  std::map<std::string, double> visited;
  visit_added(visitor, name, [&] {
    // The names are unknown before restoring, so they cannot be field names.
    // Store them as one quoted text beside the list of values.
    std::stringstream names;
    std::vector<double> numbers;
    for (const auto& [key, number] : values) {
      names << std::quoted(key);
      numbers.push_back(number);
    }
    auto text = names.str();
    visitor.bytes("names", text);
    visit_value(visitor, "values", numbers);
    names.str(text);
    for (std::string key; auto number : numbers) {
      if (!(names >> std::quoted(key)))
        throw input_error(
          fmt::format("snapshot field '{}' has more values than names", name));
      visited[key] = number;
    }
  });
  values = std::move(visited);
}

} // namespace caps
