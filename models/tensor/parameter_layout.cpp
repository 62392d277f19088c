// Describes where each named tensor of a model lies in a node's flat vectors.
// There is one vector for the parameters and one for the buffers.

#include "models/tensor/parameter_layout.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/name_list.hpp"
#include "models/tensor/name_pattern.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>

namespace caps {

namespace {

/// Limit on the elements of one tensor. It exceeds any real model, but is low
/// enough that adding up the bytes of a model's tensors does not overflow.
constexpr int64_t tensor_numel_max = 10 * count_max;

int64_t product(const std::vector<int64_t>& shape, size_t first = 0) {
  return checked_product(
    {shape.begin() + static_cast<std::ptrdiff_t>(first), shape.end()},
    "model: the size of a tensor", tensor_numel_max);
}

void mix(uint64_t& hash, std::string_view bytes) {
  for (auto c : bytes) // FNV-1a
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3u;
}

} // namespace

matrix_shape parameter_entry::matrices() const {
  if (shape.size() < 2 || numel == 0)
    return {1, 1, numel};
  if (role != parameter_role::matrix_stack)
    return {1, shape[0], product(shape, 1)};
  auto rows = shape.size() - 2;
  return {numel / product(shape, rows), shape[rows], shape.back()};
}

size_t parameter_layout::add(std::string name, std::vector<int64_t> shape,
                             parameter_role role) {
  parameter_entry entry;
  entry.name = std::move(name);
  entry.numel = product(shape);
  entry.shape = std::move(shape);
  entry.offset = numel_;
  entry.role = entry.default_role = role;
  entry.fan_in = role == parameter_role::bias && !entries_.empty()
                   ? entries_.back().fan_in
                   : entry.matrices().columns;
  numel_ += entry.numel;
  entries_.push_back(std::move(entry));
  return entries_.size() - 1;
}

std::vector<size_t> parameter_layout::matching(const std::string& pattern,
                                               std::string_view key) const {
  auto matches = [&](const std::string& name) {
    return matches_tensor_name(pattern, name);
  };
  std::vector<size_t> result;
  std::vector<std::string> names;
  for (const auto& entry : entries_) {
    if (matches(entry.name) || std::ranges::any_of(entry.aliases, matches))
      result.push_back(names.size());
    names.push_back(entry.name);
  }
  if (result.empty())
    throw input_error(
      fmt::format("'{}' in {} matches no parameter; the model trains {}",
                  pattern, key, name_list(names)));
  return result;
}

size_t parameter_layout::add_buffer(std::string name,
                                    std::vector<int64_t> shape,
                                    double initial) {
  return add_buffer(
    {.name = std::move(name), .shape = std::move(shape), .initial = initial});
}

size_t parameter_layout::add_buffer(buffer_entry entry) {
  entry.offset = buffer_numel_;
  entry.numel = product(entry.shape);
  buffer_numel_ += entry.numel;
  if (entry.policy == tensor_policy::averaged)
    averaged_numel_ += entry.numel;
  else if (!entry.is_private)
    counter_numel_ += entry.numel;
  buffers_.push_back(std::move(entry));
  return buffers_.size() - 1;
}

uint64_t parameter_layout::digest() const {
  auto hash = uint64_t{0xcbf29ce484222325u};
  auto add_all = [&](const auto& entries) {
    for (const auto& entry : entries) {
      mix(hash, entry.name);
      mix(hash, shape_text(entry.shape));
    }
    mix(hash, "|");
  };
  add_all(entries_);
  add_all(buffers_);
  return hash;
}

parameter_layout part_of(const parameter_layout& whole, int64_t offset,
                         int64_t numel) {
  parameter_layout result;
  // Remember the entire model, because options match their name patterns
  // against all of its tensors.
  result.whole_model_ = whole.whole_model_ != nullptr
                          ? whole.whole_model_
                          : std::make_shared<const parameter_layout>(whole);
  // Keep each tensor's overlap with the range, at offsets relative to the
  // slice.
  for (const auto& entry : whole.entries()) {
    auto first = std::max(entry.offset, offset);
    auto last = std::min(entry.offset + entry.numel, offset + numel);
    if (last <= first)
      continue;
    auto& part = result.entries_.emplace_back(entry);
    part.offset = result.numel_;
    part.numel = last - first;
    if (part.numel < entry.numel)
      part.shape = {part.numel};
    result.numel_ += part.numel;
  }
  if (offset != 0)
    return result;
  result.buffers_ = whole.buffers_;
  result.buffer_numel_ = whole.buffer_numel_;
  result.averaged_numel_ = whole.averaged_numel_;
  result.counter_numel_ = whole.counter_numel_;
  result.attributes_ = whole.attributes_;
  return result;
}

parameter_layout subset_of(const parameter_layout& whole,
                           const std::vector<size_t>& indices) {
  parameter_layout result;
  result.whole_model_
    = std::make_shared<const parameter_layout>(whole.whole_model());
  for (auto i : indices) {
    auto& entry = result.entries_.emplace_back(whole.entries().at(i));
    entry.offset = result.numel_;
    result.numel_ += entry.numel;
  }
  return result;
}

std::string_view to_text(tensor_policy policy) {
  return tensor_policy_names[static_cast<size_t>(policy)];
}

std::string_view to_text(parameter_role role) {
  return parameter_role_names[static_cast<size_t>(role)];
}

parameter_role parse_parameter_role(std::string_view text) {
  const auto& names = parameter_role_names;
  auto i = std::ranges::find(names, text);
  if (i == names.end())
    throw input_error(fmt::format("unknown parameter role '{}'; known: {}",
                                  text, fmt::join(names, ", ")));
  return static_cast<parameter_role>(i - names.begin());
}

std::string shape_text(const std::vector<int64_t>& shape) {
  return fmt::format("[{}]", fmt::join(shape, ", "));
}

} // namespace caps
