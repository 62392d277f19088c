// Appends compression statistics as the protocol metrics `bytes_saved`,
// `skipped_share` (per layer) and `skip_threshold`. `skipped_share` is the
// fraction of a layer's elements that the compressor has not sent.
// `skip_threshold` is its current limit for skipping, in percent of unchanged
// elements. All counts are totals since training started.

#include "actors/protocols/core/compression_metrics.hpp"

namespace caps {

void add_metrics(const compression_stats& stats,
                 std::vector<metric_value>& metrics) {
  metrics.push_back(
    {"bytes_saved", "", 0,
     static_cast<double>(stats.bytes) - static_cast<double>(stats.bytes_sent)});
  for (const auto& [name, layer] : stats.layers)
    if (layer.elements > 0)
      metrics.push_back({"skipped_share", name, 0,
                         static_cast<double>(layer.skipped)
                           / static_cast<double>(layer.elements)});
  if (stats.threshold)
    metrics.push_back({"skip_threshold", "", 0, *stats.threshold});
}

} // namespace caps
