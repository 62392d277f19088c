// Adapts the skip threshold of the `caps` compressor, which skips a layer or
// block if at least that percentage of its elements is unchanged.

#include "models/compression/skip_threshold.hpp"

#include <algorithm>

namespace caps {

bool adjusts_at(const skip_threshold_options& options, int64_t step) {
  return step > 0 && step % options.scheduling_freq == 0;
}

double next_threshold(const skip_threshold_options& options, double threshold,
                      std::span<const double> metrics) {
  auto length = static_cast<size_t>(options.history_length);
  if (metrics.size() > length)
    metrics = metrics.last(length);
  auto rises = [](double x, double y) { return !(x >= y); };
  auto never_rose = std::ranges::adjacent_find(metrics, rises) == metrics.end();
  return never_rose
           ? std::max(threshold - options.adjust_rate, options.lower_bound)
           : std::min(threshold + options.adjust_rate, options.max_bound);
}

} // namespace caps
