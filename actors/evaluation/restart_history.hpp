#pragma once

#include "actors/observation/run_event.hpp"

#include <caf/fwd.hpp>

#include <map>
#include <vector>

namespace caps {

class state_visitor;

/// Lets the evaluator present a restarted node as one continuous node. After
/// its process is lost, a node starts its traffic counters at 0 and does not
/// know which positions (epochs, steps, rounds or time intervals) it has
/// reported. This class corrects its counters and positions.
class restart_history {
public:
  /// Notes that the node's process was lost.
  void restart(node_id node) { sent_before_reset_[node] = last_sent_[node]; }

  /// Adds the traffic of the node's earlier incarnations to `report`, and keeps
  /// the totals for the next `restart`. Traffic between an incarnation's last
  /// report and its loss is not counted.
  void add_earlier_traffic(evaluation_report& report);

  /// Returns false if the node has restarted and `report` is at or before its
  /// last position. A final report is instead moved just past that position.
  /// Reports of a node that has never restarted are always accepted.
  bool claim_position(evaluation_report& report);

  /// The node's latest edge counters; null before its first report.
  const std::vector<edge_record>* edges_of(node_id node) const;

  void visit_state(state_visitor& visitor, caf::actor_system& system);

private:
  std::map<node_id, traffic_counters> last_sent_;
  std::map<node_id, traffic_counters> sent_before_reset_;
  std::map<int64_t, int64_t> last_positions_;
};

} // namespace caps
