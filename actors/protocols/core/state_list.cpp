// The data members of a role (a protocol's code on one node) that change during
// a run, by name. Snapshots save all of them (`visit`). A joining node copies
// some from another node (`visit_copied`), and a node that was evicted from the
// membership without crashing keeps some (`visit_retained`). The debugger
// displays only those passed to `show`.

#include "actors/protocols/core/state_list.hpp"

#include "messages/base/errors.hpp"
#include "models/optim/outer_optimizer.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

std::string state_list::checked(std::string name) const {
  if (std::ranges::contains(entries_, name, &entry::name))
    throw error(fmt::format("state '{}' is declared twice", name));
  return name;
}

void state_list::add_visited(std::string name, visit_function visit,
                             state_policy policy) {
  entries_.push_back({checked(std::move(name)), policy,
                      [visit = std::move(visit)](state_visitor& visitor,
                                                 const std::string& key) {
                        visitor.enter(key);
                        visit(visitor);
                        visitor.leave();
                      }});
}

void state_list::add_optimizer(std::string name, optimizer& rule,
                               state_policy policy) {
  auto visit_rule
    = [&rule](state_visitor& visitor) { visit_state_except_lr(visitor, rule); };
  add_visited(std::move(name), visit_rule, policy);
  show_last();
}

void state_list::show_last() {
  entries_.back().is_own = true;
  show([this, index = entries_.size() - 1](state_inspector& inspector) {
    entries_[index].visit(inspector, entries_[index].name);
  });
}

void state_list::show(std::function<void(state_inspector&)> list) {
  shown_.push_back(std::move(list));
}

std::vector<state_inspector::field> state_list::inspect_own() {
  state_inspector inspector;
  for (const auto& list : shown_)
    list(inspector);
  return inspector.fields();
}

std::set<std::string> state_list::own_names() {
  std::set<std::string> names;
  for (const auto& state : entries_)
    if (state.is_own)
      names.insert(state.name);
  for (const auto& field : inspect_own())
    names.insert(field.name.substr(0, field.name.find('.')));
  return names;
}

void state_list::visit(state_visitor& visitor) {
  for (const auto& state : entries_)
    state.visit(visitor, state.name);
}

void state_list::visit_copied(state_visitor& visitor) {
  for (const auto& state : entries_)
    if (state.policy.copied_on_join.value_or(copies_by_default_))
      state.visit(visitor, state.name);
}

void state_list::visit_retained(state_visitor& visitor) {
  for (const auto& state : entries_)
    if (state.policy.retained)
      state.visit(visitor, state.name);
}

void state_list::visit_undone_with_round(state_visitor& visitor) {
  for (const auto& state : entries_)
    if (state.policy.undone_with_round)
      state.visit(visitor, state.name);
}

} // namespace caps
