#pragma once

#include "actors/node/privacy_ledger.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Computes privacy losses with the Python library dp-accounting. One
/// subprocess, started on first use, serves the whole program and remembers its
/// answers. Thread-safe. The functions throw `missing_python_error` if the
/// library is not installed.
struct accountant {
  /// "rdp" or "pld".
  std::string method;
  double delta = 0;

  /// Returns the epsilon of the composition of `events`.
  double epsilon(const std::vector<privacy_event>& events) const;

  /// Returns the smallest noise multiplier, to four decimals, for which `steps`
  /// steps spend at most `target`.
  /// @throws input_error if there is none
  double noise_multiplier(double target, double sampling_rate,
                          int64_t steps) const;

  /// Returns how many steps can be added to each of `growing` before its
  /// composition with `fixed` exceeds `limit`; empty if it already does.
  std::optional<int64_t>
  spare_steps(double limit, const std::vector<privacy_event>& growing,
              const std::vector<privacy_event>& fixed = {}) const;
};

} // namespace caps
