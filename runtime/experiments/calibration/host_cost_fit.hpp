#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/experiments/calibration/measured_rounds.hpp"

#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The host costs (the time that hosts spend on communication and compression)
/// that best explain a table of measured round times, for
/// `calibrate TABLE.csv`.
struct host_cost_fit {
  /// The fitted keys of [network] and their values, as a scenario spells them.
  std::vector<std::pair<std::string, std::string>> values;
  /// The time of each row with these values.
  std::vector<double> predicted_seconds;
};

/// Fits `sync_overhead`, `host_rate` and the rate of each compressor in `rows`.
/// It minimizes the squared relative errors of the simulated rounds by the
/// Gauss-Newton method, with costs of at least 0.
/// @param known settings of the keys that are not to be fitted
/// @throws input_error if the rows cannot tell the costs apart
host_cost_fit fit_host_costs(const std::vector<measured_round>& rows,
                             const std::vector<std::string>& known,
                             const run_settings& settings);

} // namespace caps
