#pragma once

#include "messages/base/options.hpp"
#include "models/tensor/flat_buffer.hpp"

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace caps {

/// How a node combines the vectors of several nodes: `protocol.aggregation`.
///
/// - `mean`: the weighted mean.
/// - `median`, `trimmed_mean` (Yin et al. 2018): coordinate-wise and
///   unweighted. Non-finite elements are left out. If too few remain to trim,
///   the result is their median.
/// - `centered_clipping` (Karimireddy et al. 2021): starting from a center v,
///   repeats v += sum_i w_i (x_i - v) min(1, radius / |x_i - v|). A vector with
///   a non-finite element adds nothing.
///
/// All vectors of one call have shape [n] and the same dtype and device.
class aggregation_rule {
public:
  /// Declares `aggregation` and the options of the rules.
  void describe(option_visitor& visitor);

  const std::string& name() const noexcept { return name_; }

  bool is_mean() const noexcept { return name_ == "mean"; }

  /// Whether the rule sorts each coordinate and therefore ignores weights.
  bool is_order_statistic() const noexcept {
    return name_ == "median" || name_ == "trimmed_mean";
  }

  bool needs_center() const noexcept { return name_ == "centered_clipping"; }

  /// Returns the rule to use for the model's buffers. The clipping radius is
  /// chosen for the scale of the parameters, so centered clipping is replaced
  /// by the median. The median of two vectors would be their mean, so a server
  /// then adds its previous buffers as a third vector.
  aggregation_rule for_buffers() const;

  /// The fewest vectors among which the rule can reject one.
  int64_t min_inputs() const noexcept;

  /// @param inputs the number of vectors that are aggregated if none is lost
  /// @param caller names the aggregating node in the error, such as "node 3"
  /// @throws input_error if that is too few for the rule to reject any
  void check(int64_t inputs, std::string_view caller) const;

  /// @throws input_error unless the rule may use weights that the nodes report
  void check_weighting_by_count() const;

  /// Writes the aggregate of `vectors`, at least one, to `next`.
  /// @param weights one per vector; they sum to 1
  /// @param center the previous result: where clipping starts
  /// @param next may alias `center`, but none of `vectors`
  void aggregate(std::span<const at::Tensor> vectors,
                 std::span<const double> weights, const at::Tensor& center,
                 const at::Tensor& next) const;

  /// Aggregates at a server. Makes the aggregate of the defined `vectors` the
  /// next version of `result`, or leaves it unchanged if none is defined.
  /// @param weights one positive count per vector; normalized here
  /// @param result holds the previous aggregate, the center for clipping
  void aggregate(std::span<const at::Tensor> vectors,
                 std::span<const int64_t> weights, flat_buffer& result) const;

  /// Aggregates at a peer, whose own vector is an input and the center for
  /// clipping (He et al. 2022).
  /// @param weights mixing weights of `received`; `own` has the rest of 1
  /// @param next output; may alias `own`, but none of `received`
  void mix(const at::Tensor& own, std::span<const at::Tensor> received,
           std::span<const double> weights, const at::Tensor& next) const;

private:
  std::string name_ = "mean";
  int64_t trim_ = 1;
  double clip_radius_ = 1;
  int64_t clip_iterations_ = 1;
  bool is_for_buffers_ = false;
};

} // namespace caps
