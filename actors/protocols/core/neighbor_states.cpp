// Holds the tensors that a peer algorithm or a Python role has declared as its
// state per neighbor. It adds and removes their tables when a membership view,
// a new list of the live nodes, changes the neighbors.

#include "actors/protocols/core/neighbor_states.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

neighbor_states::neighbor_states(node_context& context,
                                 std::vector<state_field> fields)
  : context_(context), fields_(std::move(fields)) {
  add_neighbors();
}

void neighbor_states::add_neighbors() {
  for (const auto& sender : context_.in_neighbors())
    neighbors_.try_emplace(sender.id, fields_, /*per_neighbor=*/true);
  for (auto id : context_.out_neighbors())
    neighbors_.try_emplace(id, fields_, /*per_neighbor=*/true);
}

void neighbor_states::initialize() {
  for (auto& [id, table] : neighbors_)
    table.initialize(context_.parameters());
}

void neighbor_states::enter_view(const edge_changes& changes) {
  // Keep the tables of the edges that continue. `changes` has no entry for an
  // edge that is new or must start over, so that edge gets a fresh table.
  auto old = std::exchange(neighbors_, {});
  const auto& in = context_.in_neighbors();
  const auto& out = context_.out_neighbors();
  for (size_t i = 0; i < in.size(); ++i)
    if (changes.in[i])
      neighbors_.insert(old.extract(in[i].id));
  for (size_t i = 0; i < out.size(); ++i)
    if (changes.out[i] && !has_neighbor(in, out[i]))
      neighbors_.insert(old.extract(out[i]));
  // This restarts only the values that are declared `reset_on_view_change`.
  for (auto& [id, table] : neighbors_)
    table.enter_view(context_.parameters());
  add_neighbors();
  initialize();
}

void neighbor_states::visit_state(state_visitor& visitor) {
  for (auto& [id, table] : neighbors_)
    visit_nested(visitor, fmt::format("state for {}", id), table);
}

void neighbor_states::show_neighbors(state_inspector& inspector) {
  for (auto& [id, table] : neighbors_)
    inspector.visit_for_neighbor(id, table);
}

} // namespace caps
