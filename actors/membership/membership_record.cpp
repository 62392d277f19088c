// Saves and restores the state of the membership actor for run snapshots, and
// rejects a state that belongs to another set of nodes. A snapshot is taken
// only between two changes of the view (the numbered list of live nodes), and
// without a network partition, so only the next partition id is stored.

#include "actors/membership/membership_record.hpp"

#include "actors/node/serialized_state.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

void visit_timers(
  state_visitor& visitor,
  std::multimap<std::chrono::nanoseconds, membership_timer>& timers) {
  using entry = std::pair<std::chrono::nanoseconds, membership_timer>;
  std::vector<entry> list{timers.begin(), timers.end()};
  visit_list(visitor, "timers", list, {},
             [&](const std::string& name, entry& timer) {
               visitor.enter(name);
               visit_value(visitor, "due", timer.first);
               visit_value(visitor, "what", timer.second.what);
               visit_value(visitor, "node", timer.second.node);
               visit_value(visitor, "number", timer.second.number);
               visit_value(visitor, "delay", timer.second.delay);
               visitor.leave();
             });
  timers = {list.begin(), list.end()};
}

bool has_valid_ids(const membership_record& record, size_t node_count) {
  auto is_node = [&](node_id id) {
    return id >= 0 && static_cast<size_t>(id) < node_count;
  };
  auto has_valid_node = [&](const auto& timer) {
    using enum membership_timer::action;
    auto action = timer.second.what;
    return action == heal_partition || action == detect_partition
           || action == await_bounds || is_node(timer.second.node);
  };
  return record.nodes.size() == node_count && record.edges.size() == node_count
         && record.senders.size() == node_count
         && std::ranges::all_of(record.timers, has_valid_node)
         && std::ranges::all_of(record.unreachable, [&](const auto& entry) {
              return is_node(entry.first);
            });
}

} // namespace

void membership_record::visit_state(state_visitor& visitor,
                                    caf::actor_system& system,
                                    size_t node_count) {
  visit_list(visitor, "nodes", nodes, {},
             [&](const std::string& name, member_status& status) {
               visit_value(visitor, name, status);
             });
  visit_list(visitor, "edges", edges, {},
             [&](const std::string& name, node_edges& own) {
               visit_serialized(system, visitor, name + ".in", own.in);
               visit_serialized(system, visitor, name + ".out", own.out);
               visit_value(visitor, name + ".self_weight", own.self_weight);
             });
  visit_serialized(system, visitor, "senders", senders);
  visit_serialized(system, visitor, "joined_in", joined_in);
  visit_serialized(system, visitor, "reconnected_in", reconnected_in);
  visit_serialized(system, visitor, "stateless", stateless);
  visit_map(visitor, "unreachable", unreachable, [&](unreachable_node& lost) {
    visitor.bytes("text", lost.text);
    visit_value(visitor, "returns", lost.returns);
  });
  visit_serialized(system, visitor, "steps", steps);
  visit_value(visitor, "partitions", partitions.next_id());
  visit_value(visitor, "isolated_since", isolated_since);
  visit_value(visitor, "number", number);
  visit_value(visitor, "from_step", from_step);
  visit_value(visitor, "attempt", attempt);
  visit_value(visitor, "pauses", pauses);
  visit_value(visitor, "injected_faults", injected_faults);
  visit_timers(visitor, timers);
  visit_value(visitor, "armed", armed);
  if (!has_valid_ids(*this, node_count))
    throw input_error("the membership state belongs to another set of nodes");
}

} // namespace caps
