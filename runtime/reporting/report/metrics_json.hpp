#pragma once

#include "runtime/os/json_output.hpp"
#include "runtime/reporting/report/finished_run.hpp"

namespace caps {

/// Describes a run's settings, outcome and metrics for the Python package,
/// which documents the fields in report/data.py. Needs neither the dataset nor
/// the recorded events. The result goes to reports and studies; it is not a
/// file of the run's directory.
json_object metrics_json(const finished_run& run);

/// Like `json_number`, but keeps a non-finite value apart from a missing one:
/// NaN becomes `{"$real": "nan"}`.
json_object json_real(const std::optional<double>& value);

} // namespace caps
