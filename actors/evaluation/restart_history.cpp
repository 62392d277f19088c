// Lets the evaluator present a restarted node as one continuous node. At a
// reset, the node begins to count its traffic from 0 again.

#include "actors/evaluation/restart_history.hpp"

#include "actors/node/serialized_state.hpp"
#include "models/tensor/state_values.hpp"

#include <algorithm>

namespace caps {

void restart_history::add_earlier_traffic(evaluation_report& report) {
  if (auto earlier = sent_before_reset_.find(report.stamp.source);
      earlier != sent_before_reset_.end()) {
    report.bytes_sent += earlier->second.bytes;
    report.messages_sent += earlier->second.messages;
    for (const auto& before : earlier->second.edges) {
      auto edge
        = std::ranges::find(report.edges, before.peer, &edge_record::peer);
      if (edge == report.edges.end()) {
        report.edges.push_back(before);
        continue;
      }
      edge->bytes_sent += before.bytes_sent;
      edge->messages_sent += before.messages_sent;
      edge->missed += before.missed;
    }
    std::ranges::sort(report.edges, {}, &edge_record::peer);
  }
  last_sent_[report.stamp.source]
    = {report.bytes_sent, report.messages_sent, report.edges};
}

bool restart_history::claim_position(evaluation_report& report) {
  auto node = report.stamp.source;
  auto& last = last_positions_.try_emplace(node, -1).first->second;
  // Drop a report that repeats a position. The final report must not be lost,
  // so it moves to the next one.
  if (report.position <= last && sent_before_reset_.contains(node)) {
    if (!report.final)
      return false;
    report.position = last + 1;
  }
  last = report.position;
  return true;
}

const std::vector<edge_record>* restart_history::edges_of(node_id node) const {
  auto found = last_sent_.find(node);
  return found != last_sent_.end() ? &found->second.edges : nullptr;
}

void restart_history::visit_state(state_visitor& visitor,
                                  caf::actor_system& system) {
  auto visit_traffic = [&](traffic_counters& traffic) {
    visit_value(visitor, "bytes", traffic.bytes);
    visit_value(visitor, "messages", traffic.messages);
    visit_serialized(system, visitor, "edges", traffic.edges);
  };
  visit_map(visitor, "last_sent", last_sent_, visit_traffic);
  visit_map(visitor, "sent_before_reset", sent_before_reset_, visit_traffic);
  visit_value(visitor, "last_positions", last_positions_);
}

} // namespace caps
