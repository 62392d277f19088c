#pragma once

#include "runtime/analysis/figure_table.hpp"
#include "runtime/analysis/finished_run.hpp"

#include <span>

namespace caps {

/// Tabulates the scenario keys, other than `name`, whose values differ between
/// runs: one row per key and one column per run.
report_table scenario_differences(std::span<const finished_run> runs);

} // namespace caps
