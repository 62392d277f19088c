#pragma once

#include <array>
#include <cstdint>
#include <optional>

namespace caps {

/// A log-scale latency histogram of fixed size (about 1 KB), with a resolution
/// of about 9% up to one hour.
class latency_histogram {
public:
  /// @param nanoseconds negative values count as 0
  void add(int64_t nanoseconds) noexcept;

  /// Returns the quantile, in seconds, for a fraction in [0, 1]; `nullopt` if
  /// the histogram is empty.
  std::optional<double> quantile(double share) const;

private:
  static constexpr int steps_per_octave = 8;
  static constexpr int octaves = 42;

  static size_t place_of(uint64_t nanoseconds) noexcept;

  std::array<uint32_t, steps_per_octave * octaves> counts_{};
  uint64_t total_ = 0;
};

} // namespace caps
