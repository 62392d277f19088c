// Computes the median and the band from minimum to maximum that the viewer
// draws in place of many nodes' curves. Nodes report at different times, so
// each point uses every node's latest value. `awaited` is set only for test and
// validation scores, whose curve starts once all these nodes have a value.

#include "runtime/reporting/viewer/node_spread.hpp"

#include "runtime/reporting/outputs/latest_values.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace caps {

namespace {

/// Returns the median of the nodes' latest values.
/// @pre some node has a value
float median_of_nodes(const latest_values& latest) {
  std::vector<float> values;
  for (const auto& node : latest.by_node())
    if (node.weight > 0)
      values.push_back(static_cast<float>(node.min));
  auto half = values.begin() + std::ssize(values) / 2;
  std::ranges::nth_element(values, half);
  auto below
    = values.size() % 2 == 1 ? half : std::max_element(values.begin(), half);
  return std::midpoint(*below, *half);
}

} // namespace

node_spread spread_of(const curve_bundle& curves,
                      const std::vector<size_t>& nodes,
                      const std::vector<node_spans>& spans,
                      const round_index& rounds,
                      const std::optional<std::set<size_t>>& awaited) {
  latest_values latest{curves.nodes.size(),
                       awaited.value_or(std::set<size_t>{})};
  std::vector<size_t> last_round(curves.nodes.size());
  std::vector<float> gaps(curves.times.size(), std::nanf(""));
  node_spread result{gaps, gaps, gaps};
  for (size_t i = 0; i < curves.times.size(); ++i) {
    auto time = curves.times[i];
    auto round = rounds.rounds_at(time);
    // Without a new value, a node keeps its latest one, unless it is down. In a
    // federated run, a value other than a score also expires once it is older
    // than the previous round, because its client is no longer taking part.
    for (auto node : nodes) {
      auto value = static_cast<double>(curves.nodes[node][i]);
      if (!std::isnan(value)) {
        latest.set(node, {value, 1, value, value});
        last_round[node] = round;
      } else if ((!awaited && last_round[node] + 1 < round)
                 || (node < spans.size() && spans[node].is_down_at(time))) {
        latest.set(node, {});
      }
    }
    if (!latest.take_point())
      continue;
    result.low[i] = static_cast<float>(latest.totals().min);
    result.middle[i] = median_of_nodes(latest);
    result.high[i] = static_cast<float>(latest.totals().max);
  }
  return result;
}

} // namespace caps
