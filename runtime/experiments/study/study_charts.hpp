#pragma once

#include "runtime/experiments/study/study.hpp"
#include "runtime/experiments/study/study_tables.hpp"
#include "runtime/reporting/report/dot_chart.hpp"

#include <filesystem>
#include <vector>

namespace caps {

/// Returns dot charts for a study table: one for the primary metric with the
/// published values, and one per secondary metric. Empty if the table has a
/// single cell, or too many rows or columns to plot.
std::vector<dot_chart> study_charts(const study& of,
                                    const study_tables& results,
                                    const study_table& table);

/// Writes all charts as "<metric>.svg" into each table's subdirectory of
/// `folder`.
void write_study_charts(const study& of, const study_tables& results,
                        const std::filesystem::path& folder);

} // namespace caps
