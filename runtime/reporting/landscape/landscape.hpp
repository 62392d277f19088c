// Computes a loss landscape: the loss on a grid of points in a plane of the
// parameter space.

#pragma once

#include "models/training/landscape/directions.hpp"
#include "runtime/reporting/landscape/export_landscape.hpp"
#include "runtime/reporting/landscape/grid_file.hpp"
#include "runtime/reporting/landscape/landscape_inputs.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace caps {

// A loss landscape (Li et al. 2018) is the loss at the parameters
//
//   origin + alpha * first direction + beta * second direction
//
// for a grid of alpha and beta. The origin is the final parameters of the first
// run given to the `landscape` command. `plan_landscape` chooses the plane and
// the grid, and `compute_landscape` evaluates the loss.

/// The minimum and maximum along each direction.
struct landscape_range {
  std::array<double, 2> alpha{-1, 1};
  std::array<double, 2> beta{-1, 1};
};

/// The plane, grid and samples on which to compute a loss landscape.
struct landscape_plan {
  parameter_plane plane;
  /// Fraction of the trajectories' variance that each principal direction
  /// explains.
  std::optional<std::array<double, 2>> explained;
  /// The points of each of `landscape_inputs::trajectories`, projected
  /// orthogonally onto the plane.
  std::vector<std::vector<plane_point>> projections;
  grid_axis alpha;
  grid_axis beta;
  /// Indices of the chosen samples.
  std::vector<int64_t> indices;
  /// All inputs that the grid depends on, as JSON.
  std::string description;
};

/// Chooses the directions, samples and range.
/// @param range `nullopt` fits all trajectories, with a margin
/// @throws input_error if there are fewer than three trajectory points for
///   principal directions
landscape_plan plan_landscape(const landscape_inputs& inputs,
                              const landscape_options& options,
                              const std::optional<landscape_range>& range);

/// The result of `compute_landscape`.
struct landscape_outcome {
  std::filesystem::path folder;
  /// The extremes of the finite losses on the grid.
  double loss_min = std::numeric_limits<double>::infinity();
  double loss_max = -std::numeric_limits<double>::infinity();
  /// Loss and accuracy at the origin.
  evaluation center{};
  /// The rows of the grid that an earlier invocation saved, and the new ones.
  int64_t rows_before = 0;
  int64_t rows_computed = 0;
  double wall_seconds = 0;
};

/// Computes the loss grid in parallel, saves it row by row in `folder` (see
/// `grid_file`), and shows the progress on standard error.
/// @throws error with `exit_code::interrupted` if `interrupted` has stopped it
landscape_outcome compute_landscape(const landscape_inputs& inputs,
                                    const landscape_plan& plan,
                                    const landscape_options& options,
                                    const std::filesystem::path& folder,
                                    const std::atomic<bool>& interrupted);

/// Returns trajectory.csv, with one row per point of every trajectory.
/// @pre there is a trajectory
std::string trajectory_csv(const landscape_inputs& inputs,
                           const landscape_plan& plan);

} // namespace caps
