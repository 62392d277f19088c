#pragma once

#include "models/training/evaluation.hpp"
#include "runtime/os/directory_lock.hpp"
#include "runtime/reporting/outputs/append_only_file.hpp"

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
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
};

/// Returns the names of all output files of a landscape.
std::vector<std::string> landscape_file_names();

/// Saves the grid of the `landscape` command (the loss at points of a plane in
/// parameter space) row by row, so that an interrupted computation can resume.
/// `grid.csv` holds the rows in completion order, and `landscape.json`
/// identifies the inputs.
class grid_file {
public:
  /// Loads any existing rows of the same grid.
  /// @param description all inputs that the values depend on
  /// @throws input_error if the directory has other contents and `force` is
  ///   false
  grid_file(std::filesystem::path folder, const std::string& description,
            const grid_axis& alpha, const grid_axis& beta, bool force);

  bool has(int64_t row) const { return rows_.contains(row); }

  int64_t rows() const { return static_cast<int64_t>(rows_.size()); }

  /// Appends a completed row.
  /// @throws error if the write fails
  void add(int64_t row, std::vector<evaluation> values);

  /// Rewrites the file in row order and returns the values of all rows.
  /// @pre all rows have been added
  std::vector<evaluation> finish();

private:
  void read();
  std::string lines_of(int64_t row) const;
  /// Returns the header and the complete rows, in row order.
  std::string text() const;

  std::filesystem::path folder_;
  std::optional<directory_lock> lock_;
  grid_axis alpha_;
  grid_axis beta_;
  std::map<int64_t, std::vector<evaluation>> rows_;
  std::optional<append_only_file> file_;
};

} // namespace caps
