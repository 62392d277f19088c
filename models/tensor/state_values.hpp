// Helpers for `visit_state` functions: they save or restore common types for
// snapshots, through the few primitives of `state_visitor`. A
// `state_inspector`, which only displays state, is shown the elements of a
// container without extra fields for its size or keys.

#pragma once

#include "messages/base/errors.hpp"
#include "models/tensor/flat_buffer.hpp"
#include "models/tensor/state.hpp"
#include "models/tensor/state_inspector.hpp"

#include <algorithm>
#include <chrono>
#include <concepts>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

namespace caps {

void visit_value(state_visitor& visitor, std::string_view name, bool& value);

void visit_value(state_visitor& visitor, std::string_view name, double& value);

void visit_value(state_visitor& visitor, std::string_view name,
                 at::Tensor& value);

/// Visits an integer or enum.
/// @throws input_error if the restored value is out of range
template <class T>
  requires(std::integral<T> || std::is_enum_v<T>)
void visit_value(state_visitor& visitor, std::string_view name, T& value) {
  auto number = static_cast<int64_t>(value);
  visitor.integer(name, number);
  value = static_cast<T>(number);
  if (static_cast<int64_t>(value) != number)
    throw input_error("snapshot field '" + std::string{name}
                      + "' is out of range: " + std::to_string(number));
}

/// Visits the current version. The buffer takes ownership of a restored tensor.
void visit_value(state_visitor& visitor, std::string_view name,
                 flat_buffer& value);

/// Visits a duration as nanoseconds.
void visit_value(state_visitor& visitor, std::string_view name,
                 std::chrono::nanoseconds& value);

void visit_value(state_visitor& visitor, std::string_view name,
                 std::vector<bool>& value);

void visit_value(state_visitor& visitor, std::string_view name,
                 std::vector<double>& value);

void visit_value(state_visitor& visitor, std::string_view name,
                 std::map<int64_t, int64_t>& value);

/// Visits an optional, calling `element(name, value)` if it is set.
template <class T, class F>
void visit_optional(state_visitor& visitor, std::string_view name,
                    std::optional<T>& value, F element) {
  auto present = value.has_value();
  if (is_inspector(visitor)) {
    if (present)
      element(name, *value);
    return;
  }
  visitor.enter(name);
  visit_value(visitor, "present", present);
  if (!present)
    value.reset();
  else if (!value)
    value = T{}; // Clang rejects `emplace()` for some nested classes
  if (present)
    element("value", *value);
  visitor.leave();
}

/// Visits an optional value, or an optional component with `visit_state`.
template <class T>
void visit_value(state_visitor& visitor, std::string_view name,
                 std::optional<T>& value) {
  visit_optional(visitor, name, value,
                 [&visitor](std::string_view key, T& element) {
                   if constexpr (requires { element.visit_state(visitor); })
                     visit_nested(visitor, key, element);
                   else
                     visit_value(visitor, key, element);
                 });
}

/// Visits a variable-length list, calling `element(name, value)` for each
/// entry. Entries added during a restore start as copies of `fresh`.
template <class List, class F>
void visit_list(state_visitor& visitor, std::string_view name, List& list,
                const typename List::value_type& fresh, F element) {
  auto size = static_cast<int64_t>(list.size());
  visitor.enter(name);
  if (!is_inspector(visitor))
    visitor.integer("size", size);
  if (size < 0)
    throw input_error("snapshot field '" + std::string{name}
                      + "' has a negative size");
  auto n = static_cast<size_t>(size);
  if (list.size() > n)
    list.resize(n, fresh);
  size_t i = 0;
  for (auto& item : list)
    element(std::to_string(i++), item);
  // Grow incrementally, because the stored size is untrusted.
  for (; i < n; ++i)
    element(std::to_string(i), list.emplace_back(fresh));
  visitor.leave();
}

/// Visits a variable-length list of components that have `visit_state`.
template <class List>
void visit_list(state_visitor& visitor, std::string_view name, List& list) {
  visit_list(visitor, name, list, {},
             [&](const std::string& index, auto& item) {
               visit_nested(visitor, index, item);
             });
}

/// Visits a map with integer keys, calling `element(value)` in a scope named
/// after each key.
template <class Map, class F>
void visit_map(state_visitor& visitor, std::string_view name, Map& map,
               F element) {
  std::vector<int64_t> keys(map.size());
  std::ranges::transform(map, keys.begin(), &Map::value_type::first);
  auto previous_keys = keys;
  visitor.enter(name);
  if (!is_inspector(visitor))
    visitor.integers("keys", keys);
  // The keys differ only if the visitor has just restored them.
  if (keys != previous_keys)
    map.clear();
  for (auto key : keys) {
    visitor.enter(std::to_string(key));
    element(map[static_cast<typename Map::key_type>(key)]);
    visitor.leave();
  }
  visitor.leave();
}

/// A list of tensors.
void visit_value(state_visitor& visitor, std::string_view name,
                 std::vector<at::Tensor>& value);

} // namespace caps
