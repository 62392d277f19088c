#include "runtime/reporting/report/target_cost.hpp"

#include "runtime/reporting/outputs/metric_aggregate.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <utility>

namespace caps {

namespace {

/// Sums over the nodes that completed a position.
struct measured_position {
  metric_statistics test;
  double seconds = 0;
  std::map<node_id, uint64_t> bytes_sent;
};

} // namespace

std::optional<target_cost> cost_of_target(std::span<const metrics_row> rows,
                                          double target,
                                          const metric_objective& objective) {
  std::map<int64_t, measured_position> positions;
  for (const auto& row : rows) {
    auto& to = positions[row.position];
    to.seconds = std::max(to.seconds, row.time);
    to.bytes_sent[row.node] = row.bytes_sent;
    to.test.add(row.test);
  }
  auto previous = std::nan("");
  target_cost before;
  target_cost cost;
  // A node that is offline has no row, but its earlier traffic counts.
  std::map<node_id, double> counted;
  for (const auto& [position, now] : positions) {
    cost.seconds = now.seconds;
    for (auto [node, bytes] : now.bytes_sent) {
      auto total = static_cast<double>(bytes);
      cost.bytes += total - std::exchange(counted[node], total);
    }
    auto value = now.test.mean().get(objective.name);
    if (!value)
      continue;
    if (objective.score(*value) < objective.score(target)) {
      previous = *value;
      before = cost;
      continue;
    }
    if (!std::isfinite(previous))
      return cost;
    auto fraction = (target - previous) / (*value - previous);
    auto between = [&](double a, double b) { return a + fraction * (b - a); };
    return target_cost{between(before.seconds, cost.seconds),
                       between(before.bytes, cost.bytes)};
  }
  return std::nullopt;
}

} // namespace caps
