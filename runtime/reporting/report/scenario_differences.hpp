#pragma once

#include "runtime/reporting/report/finished_run.hpp"
#include "runtime/reporting/report/report_table.hpp"

#include <span>

namespace caps {

/// Tabulates the scenario keys, other than `name`, whose values differ between
/// runs: one row per key and one column per run.
report_table scenario_differences(std::span<const finished_run> runs);

} // namespace caps
