#pragma once

#include <functional>
#include <vector>

namespace caps {

/// An argument of the function that `nelder_mead` minimizes, and its value.
struct search_point {
  std::vector<double> position;
  double value = 0;
};

/// Finds a local minimum without derivatives (Nelder and Mead 1965).
/// `calibrate` uses it to fit the network's settings to measured times.
/// @param steps the edges of the first simplex, of the same shape as `start`.
///   The search ends when the simplex has shrunk to 1 % of them, or after 30
///   iterations per dimension.
/// @returns a point that is no worse than `start`
search_point
nelder_mead(const std::function<double(const std::vector<double>&)>& f,
            const std::vector<double>& start, const std::vector<double>& steps);

} // namespace caps
