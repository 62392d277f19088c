// Change detection for the `caps` compressor (convergence-aware parameter
// skipping, after the CaPS-Learn implementation), which skips regions of the
// parameters that have nearly stopped changing. A region is scored by the
// percentage of its elements that equal an older version.
//
// Comparing with the last sent version loses no updates: a region is sent in
// full once it has drifted far enough, however slowly. CaPS-Learn instead
// compares with the previous step and drops skipped updates.

#pragma once

#include "messages/base/random_stream.hpp"
#include "models/compression/value_format.hpp"
#include "models/kernels/fused_pass.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/core/Tensor.h>

#include <optional>
#include <span>
#include <vector>

namespace caps {

/// Returns the regions that are sent or skipped as a unit: whole layers, or
/// blocks of up to `block_numel` elements within a layer if that is positive.
std::vector<element_range> change_regions(const parameter_layout& layout,
                                          int64_t block_numel = 0);

/// Decimal digits to round to before comparing; unset for exact comparison. As
/// in CaPS-Learn, x 10^digits is rounded to the nearest integer, ties to even,
/// in the tensor's dtype. Fractions are allowed: 3.3 rounds to multiples of
/// 0.0005. NaN never compares equal.
using rounding_digits = std::optional<double>;

/// Returns a copy of the flat vector `input` with each element rounded to
/// `precision`, in the dtype of `input`.
at::Tensor at_precision(const at::Tensor& input, wire_precision precision);

/// Returns the maximal ranges of elements in which `now`, rounded to
/// `precision`, differs from `before`.
/// @throws error unless both are flat vectors of one length, of float or double
std::vector<element_range> changed_ranges(const at::Tensor& now,
                                          const at::Tensor& before,
                                          rounding_digits digits,
                                          wire_precision precision);

/// Returns the percentage of equal elements in each region of `now`, rounded to
/// `precision`, and `before`, in one pass.
/// @throws error if the tensors or regions do not match
std::vector<double>
unchanged_percent(const at::Tensor& now, const at::Tensor& before,
                  std::span<const element_range> regions,
                  rounding_digits digits = {},
                  wire_precision precision = wire_precision::exact);

/// Adds the gradient to the residual `unsent`. Returns for each region the
/// percentage of parameters that w - learning_rate * unsent leaves unchanged.
/// Makes one pass; the regions must cover the vector.
/// @throws error if the tensors or regions do not match
std::vector<double> add_unsent(const at::Tensor& unsent,
                               const at::Tensor& gradient,
                               const at::Tensor& weights, double learning_rate,
                               std::span<const element_range> regions,
                               rounding_digits digits = {});

/// Sampled elements of each region, as indices into the whole vector.
using element_samples = std::vector<std::vector<int64_t>>;

/// Estimates each region's unchanged percentage from `samples`. An empty sample
/// yields 0.
std::vector<double>
unchanged_percent(const at::Tensor& now, const at::Tensor& before,
                  const element_samples& samples, rounding_digits digits = {},
                  wire_precision precision = wire_precision::exact);

/// Samples the fraction `share` of each region without replacement, in
/// ascending order. The sample size is rounded down, as in CaPS-Learn.
/// @pre 0 <= share <= 1
element_samples random_samples(std::span<const element_range> regions,
                               double share, random_stream& stream);

/// Increments `counts` (int32, shaped like `now`) wherever `now` and `before`
/// differ, in one pass. The counts are the input of `most_changed_samples`.
void count_changes(const at::Tensor& now, const at::Tensor& before,
                   rounding_digits digits, const at::Tensor& counts,
                   wire_precision precision = wire_precision::exact);

/// Returns the fraction `share` (rounded down) of each region with the highest
/// counts, in ascending index order. Ties favor lower indices.
/// @pre 0 <= share <= 1
element_samples most_changed_samples(const at::Tensor& counts,
                                     std::span<const element_range> regions,
                                     double share);

/// Returns a mask of the regions whose unchanged percentage is below
/// `threshold`.
std::vector<bool> regions_to_send(std::span<const double> unchanged,
                                  double threshold);

/// Returns the chosen regions, merging adjacent ones.
/// @throws error if `chosen` and `regions` differ in size
std::vector<element_range> chosen_ranges(std::span<const element_range> regions,
                                         const std::vector<bool>& chosen);

} // namespace caps
