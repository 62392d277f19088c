// Loads and averages the final models of a finished run.

#pragma once

#include "actors/observation/run_event.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/reporting/report/run_reader.hpp"

#include <ATen/core/Tensor.h>

#include <optional>
#include <vector>

namespace caps {

/// A node's final parameters and buffers, as flat CPU tensors. Parameter server
/// slices are concatenated and attributed to the first server.
struct final_model {
  node_id node = no_node;
  at::Tensor weights;
  at::Tensor buffers;
};

/// Loads the final models of a run's peers or servers by ascending node ID,
/// from the checkpoints in its directory or the last snapshots in its
/// recording. Skips nodes that have none. Of a model in parts, it returns only
/// the joined model, as that of `no_node`.
/// @throws data_error if a file is corrupt or a snapshot belongs to another
///   model
/// @throws input_error if a checkpoint belongs to another model, or if the
///   server lacks tensors that its workers never share
std::vector<final_model> read_final_models(const run_plan& plan,
                                           const run_reader& reader);

/// Like `read_final_models`, but loads the workers' personal models if those
/// are the run's result. They are meant to differ from worker to worker, and
/// only a run directory has them.
std::vector<final_model> read_result_models(const run_plan& plan,
                                            const run_reader& reader);

/// Averages the models of the nodes that were live at the end; `nullopt` if
/// there are fewer than two.
std::optional<final_model> mean_model(const run_plan& plan,
                                      const finished_run& run,
                                      const std::vector<final_model>& models);

} // namespace caps
