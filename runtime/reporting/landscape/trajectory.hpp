#pragma once

#include "actors/observation/progress_unit.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// The flat parameter vector at one point of a run.
struct trajectory_point {
  /// The epoch, step or round, according to `trajectory::unit`.
  int64_t position = 0;
  /// Number of updates so far.
  int64_t step = 0;
  at::Tensor weights;
};

/// The path of the parameters during training, from the start of the run.
/// `caps_runtime landscape` draws it on the loss surface after the run.
struct trajectory {
  std::string name;
  std::vector<trajectory_point> points;
  progress_unit unit = progress_unit::epoch;
};

/// Selects the trajectories to read.
struct trajectory_choice {
  /// One trajectory per node, instead of that of the averaged model.
  bool each = false;
  /// Only the trajectory of this node.
  std::optional<node_id> node;
};

/// Reads trajectories from the parameter snapshots of a recording. The average
/// uses the points at which all nodes that finished the run have a snapshot.
/// Parameter servers yield one trajectory of their concatenated slices. Only
/// per-node trajectories are named.
/// @param points_max total number of points, enforced by even subsampling
/// @throws data_error if the recording is corrupt or belongs to another model
/// @throws input_error if the selected node has no snapshots
std::vector<trajectory> read_trajectories(recording_file& file,
                                          const run_plan& plan,
                                          const trajectory_choice& whose,
                                          size_t points_max);

} // namespace caps
