// Saves and restores the evaluator's part of a run snapshot.

#include "actors/evaluation/evaluator.hpp"

#include "actors/node/serialized_state.hpp"
#include "actors/observation/row_state.hpp"
#include "models/tensor/state_values.hpp"

namespace caps {

void evaluator_state::visit_state(state_visitor& visitor,
                                  caf::actor_system& system) {
  auto sent = [&](const char* what, auto& x) {
    visit_serialized(system, visitor, what, x);
  };
  auto visit_vectors = [&](vectors& x) {
    sent("weights", x.weights);
    sent("buffers", x.buffers);
  };
  auto visit_edges = [&](std::vector<edge_record>& x) { sent("edges", x); };
  visit_map(visitor, "epochs", open, [&](epoch_record& x) {
    visit_map(visitor, "rows", x.rows,
              [&](metrics_row& row) { visit_value(visitor, "row", row); });
    visit_map(visitor, "parameters", x.parameters, visit_vectors);
    visit_map(visitor, "edges", x.edges, visit_edges);
  });
  visit_map(visitor, "rounds", rounds, [&](round_record& x) {
    visit_value(visitor, "time", x.time);
    visit_map(visitor, "nodes", x.nodes, visit_vectors);
  });
  visit_map(visitor, "parts", parts, [&](std::map<node_id, node_snapshot>& x) {
    visit_map(visitor, "servers", x,
              [&](node_snapshot& part) { sent("part", part); });
  });
  visit_map(visitor, "ended", ended, [&](ended_node& x) {
    visit_value(visitor, "epoch", x.epoch);
    auto lives = x.last.has_value();
    visit_value(visitor, "lives", lives);
    if (lives && !x.last)
      x.last.emplace();
    if (lives)
      visit_vectors(*x.last);
    visit_edges(x.edges);
  });
  visit_value(visitor, "reported", reported);
  visit_value(visitor, "living_at", live_count_by_epoch);
  visit_value(visitor, "closed_epoch", closed_epoch);
  visit_value(visitor, "closed_round", closed_round);
  visit_map(visitor, "accounts", edge_counters, visit_edges);
}

} // namespace caps
