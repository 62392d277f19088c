#pragma once

#include "actors/node/edge_changes.hpp"
#include "actors/node/node_context.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "models/tensor/state_inspector.hpp"

#include <map>
#include <vector>

namespace caps {

/// Holds the tensors that a peer algorithm or a Python role has declared as its
/// state per neighbor: one `state_table` for each incoming or outgoing
/// neighbor. It adds and removes tables when a membership view changes the
/// neighbors.
class neighbor_states {
public:
  /// Ignores those of `fields` that are not `per_neighbor`.
  neighbor_states(node_context& context, std::vector<state_field> fields);

  /// The reference is valid until the next view.
  /// @pre `id` is a neighbor in the current view
  state_table& of_neighbor(node_id id) { return neighbors_.at(id); }

  /// Sets the values that were not copied from another node.
  void initialize();

  /// Drops the state of removed edges and initializes that of new ones.
  void enter_view(const edge_changes& changes);

  void visit_state(state_visitor& visitor);

  /// Lists the values per neighbor for the debugger, under their declared
  /// names.
  void show_neighbors(state_inspector& inspector);

private:
  /// Adds an uninitialized table for each neighbor that has none.
  void add_neighbors();

  node_context& context_;
  std::vector<state_field> fields_;
  std::map<node_id, state_table> neighbors_;
};

} // namespace caps
