#pragma once

#include "runtime/experiments/calibration/run_timings.hpp"
#include "runtime/scenario/scenario.hpp"

#include <filesystem>

namespace caps {

/// The granularity of the timing traces in a calibrated scenario.
enum class calibration_detail : uint8_t {
  /// One trace per node and one per edge.
  each,
  /// One trace per node and one for all edges, so that all links can be changed
  /// together.
  nodes,
  /// One trace for all nodes and one for all edges, which allows more nodes or
  /// another topology.
  pooled,
};

/// Calibrates the simulator to a run: returns its scenario for the virtual
/// clock, with step times and latencies taken from the measurements. These
/// include the delays that the scenario injected. Drop, duplication and
/// reordering settings are preserved.
/// @param traces directory for the timing traces; created if missing
/// @throws input_error if the run computed no gradient
/// @throws error if a file cannot be written
scenario calibrate_scenario(scenario run, const run_timings& measured,
                            calibration_detail detail,
                            const std::filesystem::path& traces);

} // namespace caps
