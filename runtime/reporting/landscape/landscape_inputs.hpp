#pragma once

#include "models/data/dataset.hpp"
#include "models/training/task.hpp"
#include "runtime/os/setup_phase.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/reporting/landscape/trajectory.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace caps {

struct landscape_input_settings {
  /// Selects the models whose paths through training are drawn.
  trajectory_choice whose;
  /// Whether the loss is computed on the test set instead of the training set.
  bool uses_test_set = false;
  /// Receives progress.
  setup_phase& setup;
};

/// The inputs of a loss landscape: model, samples, final parameters and
/// training trajectories.
struct landscape_inputs {
  /// Name of the first run.
  std::string title;
  std::shared_ptr<const task> model;
  std::shared_ptr<const dataset> data;
  int64_t batch_size = evaluation_batch_size;
  /// Indices of the samples that the run was trained or evaluated on.
  std::vector<int64_t> indices;
  /// Final parameters of the first run, of shape [P].
  at::Tensor origin;
  at::Tensor buffers;
  /// From all runs; empty if none has snapshots.
  std::vector<trajectory> trajectories;
  /// Warnings and notes about the runs, as lines to print.
  std::vector<std::string> remarks;
};

/// Reads the inputs from run directories or recordings.
/// @throws data_error if a source is not a run or is corrupt
/// @throws input_error if the runs use different models or saved no parameters
landscape_inputs
read_landscape_inputs(std::span<const std::filesystem::path> sources,
                      const components& registry,
                      const landscape_input_settings& options);

} // namespace caps
