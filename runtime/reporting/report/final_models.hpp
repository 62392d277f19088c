#pragma once

#include "actors/observation/run_event.hpp"
#include "runtime/engine/plan.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/report/finished_run.hpp"

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <optional>
#include <vector>

namespace caps {

/// A node's final parameters and buffers, as flat CPU tensors. Parameter server
/// shards are concatenated and attributed to the first server.
struct final_model {
  node_id node = no_node;
  at::Tensor weights;
  at::Tensor buffers;
};

/// Loads the models from a run directory by ascending node ID, skipping nodes
/// without a checkpoint.
/// @throws data_error if a file is corrupt
/// @throws input_error if a file belongs to another model
std::vector<final_model> read_final_models(const run_plan& plan,
                                           const std::filesystem::path& folder);

/// Loads the models from the snapshots that a recording has of each node's
/// final step.
/// @throws data_error if a snapshot is corrupt or belongs to another model
std::vector<final_model> read_final_models(const run_plan& plan,
                                           recording_file& file);

/// Averages the models of the nodes that were live at the end; `nullopt` if
/// there are fewer than two.
std::optional<final_model> mean_model(const run_plan& plan,
                                      const finished_run& run,
                                      const std::vector<final_model>& models);

} // namespace caps
