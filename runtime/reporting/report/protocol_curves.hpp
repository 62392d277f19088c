#pragma once

#include "runtime/reporting/report/chart.hpp"
#include "runtime/reporting/report/event_statistics.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace caps {

/// Returns charts of a run's waiting time, staleness and protocol-specific
/// metrics.
std::vector<line_chart> protocol_curves(const finished_run& run,
                                        const event_statistics& times);

/// Returns the message count by staleness (in updates), from recorded events if
/// available and otherwise from the protocol's metrics.
std::map<int64_t, int64_t> staleness_counts(const finished_run& run,
                                            const event_statistics& times);

/// Returns the staleness histogram as a chart; `nullopt` if no message was
/// stale.
std::optional<bar_chart> staleness_of(const std::map<int64_t, int64_t>& counts);

} // namespace caps
