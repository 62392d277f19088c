#pragma once

#include "models/training/evaluation.hpp"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// Evenly spaced grid coordinates from `min` to `max`, inclusive.
struct grid_axis {
  double min = -1;
  double max = 1;
  int64_t points = 2;

  double at(int64_t i) const {
    auto last = points - 1;
    auto x
      = (min * static_cast<double>(last - i) + max * static_cast<double>(i))
        / static_cast<double>(last);
    // Snap rounding errors at the origin to exactly 0.
    return std::abs(x) < 1e-9 * (max - min) ? 0 : x;
  }

  bool operator==(const grid_axis&) const = default;
};

/// A model's loss and accuracy on a 2-D grid in parameter space, from which a
/// loss landscape is drawn after a run. `alpha` and `beta` are the coordinates
/// along two directions, from the final parameters.
struct loss_grid {
  grid_axis alpha;
  grid_axis beta;
  /// In row-major order, by ascending beta.
  std::vector<evaluation> values;

  const evaluation& at(int64_t column, int64_t row) const {
    return values[static_cast<size_t>(row * alpha.points + column)];
  }
};

} // namespace caps
