#pragma once

#include "messages/run_control.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace caps {

/// Traffic statistics of an inter-process edge, as reported by its two ends.
struct edge_traffic {
  std::optional<sent_on_edge> sent;
  std::optional<received_on_edge> received;
};

/// Holds the latest traffic statistics of each inter-process edge. Send
/// counters accumulate across process restarts, except for traffic that was
/// never reported. Used for edges.csv, the recording and the live status.
class link_table {
public:
  void take(const link_report& report) {
    for (const auto& counters : report.sent) {
      auto& entry = senders_[{counters.from, counters.to}];
      auto& sent = all_[{counters.from, counters.to}].sent;
      // A restarted process counts from zero, so carry over the totals so far.
      if (entry.incarnation != report.incarnation)
        entry = {report.incarnation, sent.value_or(sent_on_edge{})};
      sent = counters;
      sent->bytes += entry.before.bytes;
      sent->messages += entry.before.messages;
    }
    for (const auto& counters : report.received)
      all_[{counters.from, counters.to}].received = counters;
  }

  /// Returns the statistics of an edge; empty for edges within a process.
  edge_traffic of(node_id from, node_id to) const {
    auto i = all_.find({from, to});
    return i == all_.end() ? edge_traffic{} : i->second;
  }

  /// All edges, keyed by (from, to).
  const auto& all() const noexcept { return all_; }

private:
  using edge = std::pair<node_id, node_id>;

  /// The sending process's incarnation and the totals of its earlier
  /// incarnations.
  struct sender {
    uint32_t incarnation = 0;
    sent_on_edge before;
  };

  std::map<edge, edge_traffic> all_;
  std::map<edge, sender> senders_;
};

} // namespace caps
