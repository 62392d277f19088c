#pragma once

#include "runtime/experiments/study/study.hpp"
#include "runtime/experiments/study/study_run.hpp"
#include "runtime/experiments/study/study_tables.hpp"

#include <deque>
#include <string>

namespace caps {

/// Renders the HTML report of a study. Each section leads with the figure of
/// the primary metric and the findings, and ends with the first seed's test
/// curves of the study's objective. Skips runs with unreadable results.
std::string study_page(const study& of, const study_tables& results,
                       const std::deque<study_run>& runs);

} // namespace caps
