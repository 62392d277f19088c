#include "runtime/cluster/failover/followers.hpp"

#include <algorithm>

namespace caps {

std::shared_ptr<const coordinator_state>
coordinator_after(const run_past& past, const std::set<node_id>& gone,
                  const run_plan& plan) {
  auto result = std::make_shared<coordinator_state>();
  result->started = past.started;
  const auto& ended = past.members.ended;
  // Of the others that have ended, their processes say so again.
  for (const auto& x : plan.nodes)
    if (!gone.contains(x.id) || !ended.contains(x.id))
      result->running.insert(x.id);
  result->survived = result->running.size() < plan.nodes.size();
  return result;
}

std::shared_ptr<const evaluator_state>
evaluator_after(const run_past& past, const std::set<node_id>& gone,
                const run_plan& plan) {
  auto result = std::make_shared<evaluator_state>();
  result->last_sent = past.sent;
  result->sent_before_reset = past.forgotten;
  if (!plan.environment->servers.empty())
    return result;
  result->closed_position = past.position;
  result->closed_round = past.round;
  const auto& views = past.members.views;
  for (const auto& x : plan.nodes) {
    result->reported[x.id] = past.position;
    auto is_away = gone.contains(x.id)
                   || (!views.empty()
                       && std::ranges::count(views.back().live_nodes, x.id) == 0
                       && !past.members.ended.contains(x.id));
    if (is_away)
      result->offline.insert(x.id);
    else
      ++result->live_count_by_position[past.position];
  }
  return result;
}

} // namespace caps
