#pragma once

#include "runtime/reporting/report/chart.hpp"
#include "runtime/reporting/report/event_statistics.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <span>
#include <string>
#include <vector>

namespace caps {

/// Returns a run's training curves, per node and averaged: all metrics,
/// consensus distance, bytes sent, learning rate, waiting time and protocol
/// metrics.
std::vector<line_chart> curves_of(const finished_run& run,
                                  const event_statistics& times);

/// Overlays the mean curves of several runs by position. The primary metric and
/// the loss on the test set are also plotted by time and by bytes sent.
std::vector<line_chart> overlaid_curves(std::span<const finished_run> runs);

/// Overlays one test metric of several runs by position, time and bytes sent.
std::vector<line_chart> overlaid_test_curves(std::span<const finished_run> runs,
                                             const std::string& metric);

} // namespace caps
