#pragma once

#include "messages/base/random_stream.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <vector>

// The building blocks of the subsampled Gaussian mechanism, which DP-SGD (Abadi
// et al. 2016) applies to gradients and DP-FedAvg (McMahan et al. 2018) to
// updates.

namespace caps {

/// The random generator for differential privacy. It draws the noise and
/// samples the participants. The guarantee holds only if an attacker cannot
/// predict its values.
class private_random {
public:
  /// The grid adds 5e-9 of the noise's variance, and no bias.
  static constexpr double grid_points_per_deviation = 4096;

  /// Draws from OpenSSL's secure generator, so nobody can repeat the
  /// values. All functions then throw `error` if it fails.
  private_random() = default;

  /// Draws from a seed, so that simulations are reproducible. Anybody who knows
  /// the seed can subtract the noise, so this gives no real privacy.
  explicit private_random(uint64_t seed) : seeded_(seed) {}

  /// The next 64 random bits.
  uint64_t next();

  /// Returns value + N(0, deviation^2), rounded to a multiple of deviation /
  /// `grid_points_per_deviation`. This is the only source of privacy noise. The
  /// rounding defeats attacks on the low bits of floating-point noise (Mironov
  /// 2012; Jin et al. 2022), so any function of the result is safe to release.
  /// @param deviation must not depend on private data
  /// @throws error if `deviation` is zero or underflows
  double add_noise(double value, double deviation);

  /// Poisson sampling: keeps each element independently with probability
  /// `rate`.
  template <class Range>
  auto sample(const Range& population, double rate) {
    std::vector<typename Range::value_type> result;
    for (const auto& element : population)
      if (uniform() <= rate)
        result.push_back(element);
    return result;
  }

private:
  /// Uniform in (0, 1].
  double uniform();

  /// Normal with mean 0 and standard deviation 1.
  double normal();

  std::optional<random_stream> seeded_;
  std::vector<uint64_t> unused_bits_;
  std::optional<double> unused_normal_;
};

/// A sum of vectors with bounded L2 norms, to which noise is added. It computes
/// in float64 on the CPU, so that rounding to the model's dtype comes last.
class clipped_sum {
public:
  /// @param like has the shape, [N], the dtype and the device of the result
  clipped_sum(const at::Tensor& like, double clip_norm);

  /// Adds `term`, scaled down to the clipping norm if it is longer. A term that
  /// is not finite counts as zero.
  /// @returns whether it was within the clipping norm
  bool add(const at::Tensor& term);

  /// Adds a sum of terms that have already been clipped.
  void add_clipped(const at::Tensor& terms);

  /// Returns (sum + N(0, (noise_multiplier * clip_norm)^2 I)) / denominator,
  /// with the noised sum on the grid of `private_random::add_noise`.
  /// The denominator must not depend on the terms or on their number.
  at::Tensor release(double noise_multiplier, double denominator,
                     private_random& random) &&;

private:
  at::Tensor sum_;
  at::TensorOptions options_;
  double clip_norm_;
};

} // namespace caps
