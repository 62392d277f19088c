#pragma once

#include "messages/types.hpp"
#include "models/compression/stream_compressor.hpp"

#include <vector>

namespace caps {

/// Appends compression statistics as the protocol metrics `bytes_saved`,
/// `skipped_share` (the fraction of each layer's elements that was not sent)
/// and `skip_threshold` (the compressor's current limit for skipping, in
/// percent of unchanged elements).
void add_metrics(const compression_stats& stats,
                 std::vector<metric_value>& metrics);

} // namespace caps
