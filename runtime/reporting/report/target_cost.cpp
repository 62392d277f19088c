#include "runtime/reporting/report/target_cost.hpp"

#include "runtime/reporting/outputs/metric_aggregate.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>

namespace caps {

namespace {

/// Sums over the nodes that completed a position.
struct measured_position {
  metric_statistics test;
  target_cost cost;
};

} // namespace

std::optional<target_cost> cost_of_target(std::span<const metrics_row> rows,
                                          double target,
                                          const metric_objective& objective) {
  std::map<int64_t, measured_position> positions;
  for (const auto& row : rows) {
    auto& to = positions[row.position];
    to.cost.seconds = std::max(to.cost.seconds, row.time);
    to.cost.bytes += static_cast<double>(row.bytes_sent);
    to.test.add(row.test);
  }
  auto previous = std::nan("");
  target_cost before;
  for (const auto& [position, now] : positions) {
    auto value = now.test.mean().get(objective.name);
    if (!value)
      continue;
    if (objective.score(*value) < objective.score(target)) {
      previous = *value;
      before = now.cost;
      continue;
    }
    if (!std::isfinite(previous))
      return now.cost;
    auto fraction = (target - previous) / (*value - previous);
    auto between = [&](double a, double b) { return a + fraction * (b - a); };
    return target_cost{between(before.seconds, now.cost.seconds),
                       between(before.bytes, now.cost.bytes)};
  }
  return std::nullopt;
}

} // namespace caps
