// Collects the fields of a component's state in order to show them to the user,
// as the debugger does. It is a `state_visitor` like those that save and
// restore snapshots, but changes nothing.

#include "models/tensor/state_inspector.hpp"

#include <ATen/ops/full.h>
#include <ATen/ops/tensor.h>

#include <fmt/format.h>

#include <utility>

namespace caps {

std::string state_inspector::field::label() const {
  return neighbor_id ? fmt::format("{}[{}]", name, *neighbor_id) : name;
}

void state_inspector::tensor(std::string_view name, at::Tensor& value) {
  if (value.defined())
    add(name, value);
}

void state_inspector::integer(std::string_view name, int64_t& value) {
  add(name, at::full({}, value, at::kLong));
}

void state_inspector::real(std::string_view name, double& value) {
  add(name, at::full({}, value, at::kDouble));
}

void state_inspector::bytes(std::string_view name, std::string& value) {
  std::vector<uint8_t> content(value.begin(), value.end());
  add(name, at::tensor(at::ArrayRef<uint8_t>{content}, at::kByte),
      /*is_opaque=*/true);
}

void state_inspector::integers(std::string_view name,
                               std::vector<int64_t>& value) {
  add(name, at::tensor(at::ArrayRef<int64_t>{value}, at::kLong));
}

void state_inspector::enter(std::string_view name) {
  prefixes_.push_back(fmt::format("{}{}.", prefixes_.back(), name));
}

void state_inspector::leave() {
  prefixes_.pop_back();
}

void state_inspector::add(std::string_view name, at::Tensor value,
                          bool is_opaque) {
  fields_.push_back({fmt::format("{}{}", prefixes_.back(), name), neighbor_,
                     std::move(value), is_opaque});
}

bool is_inspector(const state_visitor& visitor) {
  return dynamic_cast<const state_inspector*>(&visitor) != nullptr;
}

void visit_readable(state_visitor& visitor, std::string_view name,
                    std::string& text) {
  visitor.bytes(name, text);
  if (auto* inspector = dynamic_cast<state_inspector*>(&visitor))
    inspector->fields_.back().text = text;
}

} // namespace caps
