// Holds the tensors that an algorithm declares as its state, such as control
// variates, for a node or for one of its neighbors. It initializes them, checks
// their replacements, saves them in snapshots, and restarts or copies them when
// the membership changes (a new "view").

#include "actors/protocols/core/state_table.hpp"

#include "actors/protocols/core/named_values.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"

#include <ATen/ops/full.h>
#include <ATen/ops/scalar_tensor.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

flat_buffer initial_value(const state_field& field,
                          const parameter_vector& parameters) {
  const auto& weights = parameters.weights().read();
  auto options
    = weights.options().dtype(field.type.value_or(weights.scalar_type()));
  switch (field.start) {
    case initial::zeros:
      return flat_buffer{at::zeros_like(weights, options)};
    case initial::weights:
      return flat_buffer{weights.to(options)};
    case initial::buffers:
      return flat_buffer{parameters.buffers().read().to(options)};
    case initial::empty:
      return flat_buffer{at::full({0}, 0, options)};
    case initial::scalar:
      break;
  }
  if (!field.shape.empty())
    return flat_buffer{at::full(field.shape, field.value, options)};
  return flat_buffer{at::scalar_tensor(field.value, field.value.type())};
}

} // namespace

/// Counts the fields that are as large as the parameters, for memory estimates.
double count_vectors(std::span<const state_field> fields, bool per_neighbor) {
  return static_cast<double>(
    std::ranges::count_if(fields, [=](const state_field& declared) {
      return declared.per_neighbor == per_neighbor
             && (declared.start == initial::zeros
                 || declared.start == initial::weights);
    }));
}

state_table::state_table(std::span<const state_field> fields, bool per_neighbor)
  : per_neighbor_(per_neighbor) {
  for (const auto& declared : fields) {
    if (std::ranges::count(fields, declared.name, &state_field::name) > 1)
      throw error(fmt::format("state '{}' is declared twice", declared.name));
    if (declared.per_neighbor && declared.copied_on_join.value_or(false))
      throw error(fmt::format(
        "state '{}' is per neighbor, so it cannot be copied on a join",
        declared.name));
    if (declared.value.toBool() && declared.start != initial::scalar)
      throw error(fmt::format(
        "state '{}' has an initial number but is not a scalar", declared.name));
    if (declared.per_neighbor == per_neighbor)
      entries_.push_back({declared, flat_buffer{at::Tensor{}}});
  }
}

size_t state_table::index_of(std::string_view name) const {
  for (size_t i = 0; i < entries_.size(); ++i)
    if (entries_[i].field.name == name)
      return i;
  std::vector<std::string> names;
  for (const auto& item : entries_)
    names.push_back(item.field.name);
  throw error(fmt::format("state '{}' is not declared per {}; declared: {}",
                          name, per_neighbor_ ? "neighbor" : "node",
                          names.empty() ? "none" : join(names)));
}

const at::Tensor& state_table::operator[](std::string_view name) const {
  return entries_[index_of(name)].value.read();
}

flat_buffer& state_table::buffer(std::string_view name) {
  return entries_[index_of(name)].value;
}

double state_table::scalar(std::string_view name) const {
  const auto& tensor = (*this)[name];
  if (tensor.dim() != 0)
    throw error(fmt::format("state '{}' is {}, not a scalar", name,
                            describe_tensor(tensor)));
  return tensor.item<double>();
}

void state_table::set(std::string_view name, at::Tensor value) {
  auto& [field, storage] = entries_[index_of(name)];
  // A state that starts empty may take any shape and dtype.
  if (value.defined() && field.start == initial::empty) {
    storage = flat_buffer{value.contiguous()};
    return;
  }
  if (value.defined() && value.dim() == 0 && storage.read().dim() == 0) {
    storage.adopt(widen_scalar(std::move(value)));
    return;
  }
  require_like(value, storage.read(), fmt::format("state '{}'", name));
  storage.adopt(value.contiguous());
}

void state_table::set(std::string_view name, const at::Scalar& value) {
  set(name, at::scalar_tensor(value, value.type()));
}

void state_table::initialize(const parameter_vector& parameters) {
  for (auto& item : entries_)
    if (!item.value.read().defined())
      item.value = initial_value(item.field, parameters);
}

void state_table::enter_view(const parameter_vector& parameters) {
  for (auto& item : entries_)
    if (item.field.reset_on_view_change)
      item.value = initial_value(item.field, parameters);
}

void state_table::visit_state(state_visitor& visitor) {
  for (auto& item : entries_) {
    auto value = item.value.read();
    visitor.tensor(item.field.name, value);
    if (!value.is_same(item.value.read()))
      item.value = flat_buffer{std::move(value)};
  }
}

void require_like(const at::Tensor& value, const at::Tensor& like,
                  std::string_view what) {
  if (!value.defined() || value.scalar_type() != like.scalar_type()
      || value.sizes() != like.sizes())
    throw error(fmt::format("{} must be {}, not {}", what,
                            describe_tensor(like), describe_tensor(value)));
  if (value.device() != like.device())
    throw error(fmt::format("{} must be on {}, not on {}", what,
                            like.device().str(), value.device().str()));
}

} // namespace caps
