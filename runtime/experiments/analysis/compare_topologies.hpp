#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The options of `caps_runtime topology`, which compares how fast graphs
/// spread information, without training.
struct topology_options : common_options {
  /// Topology names; empty for all.
  std::vector<std::string> kinds;
  int64_t nodes = 16;
  /// Scenario overrides (key=value).
  std::vector<std::string> settings;
  /// Seed for random graphs.
  std::optional<int64_t> seed;
  /// Directory for an SVG figure of each graph; empty to skip.
  std::filesystem::path charts;
};

/// Prints the edge count, degree, spectral gap and mixing time of topologies.
/// @throws input_error if a requested topology is unknown or cannot be built
exit_code compare_topologies(const topology_options& options,
                             const components& registry);

} // namespace caps
