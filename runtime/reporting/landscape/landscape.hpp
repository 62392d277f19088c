// Computes a loss landscape: the loss on a grid of points in a plane of the
// parameter space.

#pragma once

#include "models/training/landscape/directions.hpp"
#include "runtime/reporting/landscape/grid_file.hpp"
#include "runtime/reporting/landscape/landscape_inputs.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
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

struct landscape_settings {
  /// Whether the plane is spanned by two filter-normalized random directions,
  /// instead of the first two principal components of the trajectories.
  bool is_random = false;
  /// Points along each direction, at least 3.
  int64_t grid = 51;
  /// Number of randomly chosen samples; 0 for all.
  int64_t samples = 2000;
  /// Seed for random directions and sample selection.
  uint64_t seed = 1;
  /// `nullopt` fits all trajectories, with a margin.
  std::optional<landscape_range> range;
  size_t threads = 1;
};

/// The plane, grid and samples on which to compute a loss landscape.
struct landscape_plan {
  landscape_settings settings;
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
/// @throws input_error if there are fewer than three trajectory points for
///   principal directions
landscape_plan plan_landscape(const landscape_inputs& inputs,
                              const landscape_settings& settings);

/// The result of `compute_landscape`.
struct landscape_outcome {
  /// The values at all points; empty if the computation was interrupted.
  std::vector<evaluation> grid;
  /// Loss and accuracy at the origin.
  evaluation center;
  /// The rows of the grid that an earlier invocation saved, and the new ones.
  int64_t rows_before = 0;
  int64_t rows_computed = 0;
};

/// Where `compute_landscape` saves the grid, and how it reports progress.
struct landscape_run {
  std::filesystem::path folder;
  /// Start over if the directory has other contents.
  bool force = false;
  /// The interrupt flag; may be null.
  const std::atomic<bool>* interrupted = nullptr;
  /// Called after each row with the completed and total row counts; never
  /// concurrently.
  std::function<void(int64_t, int64_t)> progress;
};

/// Computes the loss grid in parallel and saves it row by row (see
/// `grid_file`).
landscape_outcome compute_landscape(const landscape_inputs& inputs,
                                    const landscape_plan& plan,
                                    const landscape_run& options);

/// Returns trajectory.csv, with one row per point of every trajectory.
/// @pre there is a trajectory
std::string trajectory_csv(const landscape_inputs& inputs,
                           const landscape_plan& plan);

} // namespace caps
