#pragma once

#include "runtime/experiments/calibration/compute_fit.hpp"
#include "runtime/experiments/calibration/network_fit.hpp"
#include "runtime/scenario/reader.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The result of `calibrate`: the step times and network settings with which
/// the simulator best reproduces a recorded run.
struct calibration {
  /// The recorded scenario on the virtual clock, with the fitted values.
  caps::scenario scenario;
  run_throughput throughput{};
  compute_fit compute{};
  network_fit network{};
  /// The hosts that `network` refers to.
  std::vector<network_host> hosts{};
  /// Number of messages whose delays were compared.
  size_t messages = 0;
  /// Limitations of this fit, one sentence each.
  std::vector<std::string> notes{};
};

/// Fits [compute] and [network] to a recording with events.
/// @param run the recorded scenario, with `settings` applied
/// @param settings `key=value` for the keys of [network] that are known
/// @param pooled whether all nodes and hosts get the same values
/// @throws input_error if the run computed no gradient or a setting is invalid
/// @throws data_error if the recording does not match its scenario
calibration calibrate(recording_file& file, loaded_scenario run,
                      const std::vector<std::string>& settings, bool pooled);

/// Returns the name of a key in [network].
std::string_view name_of(network_key key);

/// Returns the value as a scenario spells it, such as "20Mbit/s" or "1.5ms".
std::string value_text(const network_parameter& parameter);

} // namespace caps
