#pragma once

#include "actors/protocols/core/field_types.hpp"
#include "models/tensor/state_values.hpp"

#include <concepts>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// Overloads of `visit_value` that let a plugin's role pass a vector, deque or
// map to `role_base::state`, so that snapshots include it. Each both saves and
// restores, depending on the visitor.

namespace caps {

template <class T>
void visit_state_element(state_visitor& visitor, std::string_view name,
                         T& value) {
  if constexpr (requires { value.visit_state(visitor); })
    visit_nested(visitor, name, value);
  else
    typed::visit_field(visitor, name, value);
}

template <class List>
  requires typed::one_of<List, std::vector<typename List::value_type>,
                         std::deque<typename List::value_type>>
void visit_value(state_visitor& visitor, std::string_view name, List& list) {
  if constexpr (typed::integer_list<List>)
    typed::visit_field(visitor, name, list);
  else
    visit_list(visitor, name, list, {},
               [&](const std::string& index, auto& element) {
                 visit_state_element(visitor, index, element);
               });
}

template <std::integral Key, class T>
void visit_value(state_visitor& visitor, std::string_view name,
                 std::map<Key, T>& map) {
  // The debugger only displays the map, so name each element by its key.
  if (is_inspector(visitor)) {
    visitor.enter(name);
    for (auto& [key, element] : map)
      visit_state_element(visitor, std::to_string(key), element);
    return visitor.leave();
  }
  visit_map(visitor, name, map, [&](T& element) {
    visit_state_element(visitor, "value", element);
  });
}

} // namespace caps
