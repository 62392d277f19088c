#pragma once

#include "actors/node/privacy_config.hpp"

#include <string>
#include <vector>

namespace caps {

/// Computes the epsilon of differential privacy, for planning and for a run's
/// reports. It asks the Python library dp-accounting, in one subprocess that
/// starts on first use, and caches the answers. Thread-safe. The functions
/// throw `missing_python_error` if the library is not installed.
struct accountant {
  /// "rdp" or "pld".
  std::string method;
  double delta = 0;

  /// Starts the subprocess now, which takes seconds.
  static void start();

  /// Returns the epsilon of the composition of `events`.
  double epsilon(const std::vector<privacy_event>& events) const;

  /// Returns the smallest noise multiplier, to four decimals, for which `steps`
  /// steps spend an epsilon of at most `target`.
  /// @throws input_error if there is none
  double noise_multiplier(double target, double sampling_rate,
                          int64_t steps) const;

  /// Returns a function that says how many more steps fit within `max_epsilon`.
  epsilon_limit limit(double max_epsilon) const;
};

} // namespace caps
