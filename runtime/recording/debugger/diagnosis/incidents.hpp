#pragma once

#include "runtime/recording/debugger/diagnosis/finding.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <vector>

namespace caps {

/// Adds to the findings of `diagnose` the first network partition and the first
/// node failure that the run's failure detectors logged. They are observations,
/// not confirmed causes. If the run ended diverged or degraded and there is
/// still no finding, adds one that says so.
void add_incidents(recording_file& file, std::vector<finding>& findings);

} // namespace caps
