#pragma once

#include "runtime/recording/format/timeline/spans.hpp"
#include "runtime/reporting/viewer/curves.hpp"

#include <optional>
#include <set>
#include <vector>

namespace caps {

/// The minimum, median and maximum over nodes at each of the times of a
/// `curve_bundle`; NaN where the curve has no new point.
struct node_spread {
  std::vector<float> low;
  std::vector<float> middle;
  std::vector<float> high;
};

/// Computes the median and band that the viewer draws for many nodes. Nodes
/// report at different times, so each point uses every node's latest value.
/// Nodes that are down are omitted. In a federated run, values other than
/// evaluation scores expire after the next round.
/// @param nodes indices of non-empty series in `curves`
/// @param awaited for test and validation scores, the nodes that must have a
///   value before the curve starts; unset for other metrics
node_spread spread_of(const curve_bundle& curves,
                      const std::vector<size_t>& nodes,
                      const std::vector<node_spans>& spans,
                      const round_index& rounds,
                      const std::optional<std::set<size_t>>& awaited);

} // namespace caps
