#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace caps {

/// The options of the `landscape` command.
struct landscape_options : common_options {
  /// Run directories or recordings; at least one.
  std::vector<std::filesystem::path> input_runs;
  /// Output directory; empty for landscape/, in the run directory for a single
  /// run.
  std::filesystem::path out;
  /// Overwrite earlier results.
  bool force = false;
  /// The plane: "principal" for the first two principal components of the
  /// trajectories, or "random" for two filter-normalized random directions.
  std::string directions = "principal";
  /// Whose path through training is drawn: "mean" (of the nodes), "nodes" (one
  /// path each) or a node ID.
  std::string trajectory = "mean";
  /// "train" or "test".
  std::string split = "train";
  /// Grid points per axis, at least 3.
  int64_t grid = 51;
  /// Number of randomly chosen samples for each loss; 0 for all.
  int64_t samples = 2000;
  /// "MIN:MAX" or "MIN:MAX,MIN:MAX"; empty to fit the trajectories.
  std::string range;
  /// Seed for random directions and sample selection.
  int64_t seed = 1;
  /// Also write the figures as PNG.
  bool png = false;
};

/// Computes and plots the loss on a plane through the first run's parameters,
/// with the trajectories of all runs. Without Python, it warns and writes no
/// figures.
/// @throws error with `exit_code::interrupted` on interrupt; completed rows are
///   kept
exit_code export_landscape(const landscape_options& options,
                           const components& registry);

} // namespace caps
