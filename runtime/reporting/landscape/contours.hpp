#pragma once

#include "runtime/reporting/landscape/loss_grid.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace caps {

/// Chooses round contour levels for a loss grid: logarithmic if the losses span
/// a wide range, otherwise linear. Non-finite losses count as the maximum.
class contour_levels {
public:
  explicit contour_levels(const loss_grid& grid);

  /// Ascending, between the lowest and the highest loss.
  const std::vector<double>& levels() const noexcept { return levels_; }

  /// Normalizes a loss to [0, 1], from the grid's minimum to its maximum.
  double place(double loss) const;

  /// How many levels lie at or below a loss.
  size_t band(double loss) const;

  /// Returns the color scale index of a band.
  size_t shade(size_t band) const;

  double lowest() const noexcept { return lowest_; }
  double highest() const noexcept { return highest_; }

private:
  double lowest_ = 0;
  double highest_ = 0;
  bool logarithmic_ = false;
  std::vector<double> levels_;
};

/// Traces the region above the lower level of each band with gnuplot. Returns
/// one data block per band: closed outlines in (column, row) coordinates,
/// separated by blank lines.
/// @throws input_error if gnuplot is not installed
std::vector<std::string> trace_contours(const loss_grid& grid,
                                        const contour_levels& scale);

} // namespace caps
