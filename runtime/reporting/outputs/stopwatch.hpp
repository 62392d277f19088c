#pragma once

#include <chrono>

namespace caps {

/// Measures wall-clock seconds since construction. For reporting only; a run's
/// behavior never depends on it.
class stopwatch {
public:
  double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now()
                                         - begin_)
      .count();
  }

private:
  std::chrono::steady_clock::time_point begin_
    = std::chrono::steady_clock::now();
};

} // namespace caps
