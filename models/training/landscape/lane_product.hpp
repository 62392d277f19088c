#pragma once

#include <cstdint>
#include <span>

namespace caps {

/// Samples that are computed side by side: every number of a net becomes so
/// many, one after the other in memory. A few registers of any width, so that
/// each weight that is read is used several times.
inline constexpr int64_t lane_count = 48;

/// A product of a matrix of weights with rows that may lie anywhere:
/// out[m][i] = bias[m] + sum over k of weight[m][k] * rows[k][i].
struct lane_product {
  /// Where the rows begin.
  std::span<const float* const> rows;
  /// Numbers in a row, a multiple of `lane_count`.
  int64_t width = 0;
  int64_t outputs = 0;
  /// As `pack_weights` has them.
  const float* weights = nullptr;
  const float* bias = nullptr;
  /// Where the first row of the result begins, and how far behind each other
  /// they do.
  float* out = nullptr;
  int64_t out_stride = 0;
};

/// Computes it with the best instructions of this machine.
void multiply(const lane_product& x);

/// Puts weights [outputs][depth] into the order in which `multiply` reads
/// them, in as many numbers.
void pack_weights(const float* from, int64_t outputs, int64_t depth, float* to);

} // namespace caps
