// Tracks the nodes that the evaluator waits for, and their traffic counters
// across restarts.

#include "actors/evaluation/evaluator.hpp"

#include <algorithm>

namespace caps {

void evaluator_state::count(const node_snapshot& x) {
  auto& last = reported[x.stamp.source];
  if (away.erase(x.stamp.source) == 0 && --live_count_by_epoch[last] == 0)
    live_count_by_epoch.erase(last);
  last = x.epoch;
  if (!x.final)
    ++live_count_by_epoch[last];
}

void evaluator_state::complete(node_snapshot& x) {
  if (!config.tracks_counter_resets)
    return;
  if (auto i = forgotten.find(x.stamp.source); i != forgotten.end()) {
    x.bytes_sent += i->second.bytes;
    x.messages_sent += i->second.messages;
    for (const auto& before : i->second.edges) {
      auto edge = std::ranges::find(x.edges, before.peer, &edge_record::peer);
      if (edge == x.edges.end()) {
        x.edges.push_back(before);
        continue;
      }
      edge->bytes_sent += before.bytes_sent;
      edge->messages_sent += before.messages_sent;
      edge->missed += before.missed;
    }
    std::ranges::sort(x.edges, {}, &edge_record::peer);
  }
  last_sent[x.stamp.source] = {x.bytes_sent, x.messages_sent, x.edges};
}

void evaluator_state::take(const node_report& x) {
  if (x.stamp.step <= closed_round)
    return;
  auto& record = rounds[x.stamp.step];
  record.time = std::max(record.time, x.time);
  record.nodes[x.stamp.source] = {x.weights, {}};
  close_complete_rounds();
}

void evaluator_state::take(const node_away& x) {
  if (x.counters_reset) {
    auto& before = forgotten[x.stamp.source] = last_sent[x.stamp.source];
    config.observer->notify(traffic_reset{x.stamp.source, before});
  }
  auto last = reported[x.stamp.source];
  if (!config.servers.empty() || !away.insert(x.stamp.source).second)
    return;
  if (--live_count_by_epoch[last] == 0)
    live_count_by_epoch.erase(last);
  close_complete_epochs();
  close_complete_rounds();
}

void evaluator_state::take(const node_back& x) {
  if (!config.servers.empty() || away.erase(x.stamp.source) == 0)
    return;
  reported[x.stamp.source] = x.epoch;
  ++live_count_by_epoch[x.epoch];
}

} // namespace caps
