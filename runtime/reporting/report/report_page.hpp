#pragma once

#include "runtime/reporting/report/run_report.hpp"

#include <string>
#include <vector>

namespace caps {

/// Renders the report of one run, or a comparison of several, as a
/// self-contained HTML page that is also well-formed XML and uses no scripts.
/// @param made_by program name and version
std::string report_page(const std::vector<run_report>& all,
                        const std::string& made_by);

} // namespace caps
