#include "runtime/reporting/report/target_cost.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace caps {

namespace {

/// Sums over the nodes that completed an epoch.
struct measured_epoch {
  double accuracy = 0;
  double measured = 0;
  target_cost cost;
};

} // namespace

std::optional<target_cost> cost_of_target(std::span<const metrics_row> rows,
                                          double accuracy) {
  std::map<int64_t, measured_epoch> epochs;
  for (const auto& row : rows) {
    auto& to = epochs[row.epoch];
    to.cost.seconds = std::max(to.cost.seconds, row.time);
    to.cost.bytes += static_cast<double>(row.bytes_sent);
    if (row.test.accuracy) {
      to.accuracy += *row.test.accuracy;
      ++to.measured;
    }
  }
  std::optional<measured_epoch> before;
  for (auto& [epoch, now] : epochs) {
    if (now.measured == 0)
      continue;
    now.accuracy /= now.measured;
    if (now.accuracy < accuracy) {
      before = now;
      continue;
    }
    if (!before)
      return now.cost;
    auto share
      = (accuracy - before->accuracy) / (now.accuracy - before->accuracy);
    auto between = [&](double a, double b) { return a + share * (b - a); };
    return target_cost{between(before->cost.seconds, now.cost.seconds),
                       between(before->cost.bytes, now.cost.bytes)};
  }
  return std::nullopt;
}

} // namespace caps
