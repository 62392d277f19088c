// Reports what a role's codecs have saved, as protocol metrics.

#include "actors/protocols/core/codec.hpp"

#include "models/compression/stream_compressor.hpp"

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
