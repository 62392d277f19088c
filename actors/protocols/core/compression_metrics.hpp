#pragma once

#include "messages/types.hpp"
#include "models/compression/stream_compressor.hpp"

#include <vector>

namespace caps {

/// Appends compression statistics as the protocol metrics `bytes_saved`,
/// `skipped_share` (per layer) and `skip_threshold`.
void add_metrics(const compression_stats& stats,
                 std::vector<metric_value>& metrics);

} // namespace caps
