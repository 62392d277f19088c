// How a node combines the vectors of several nodes: `protocol.aggregation`. The
// rule is the weighted mean, or one that tolerates Byzantine nodes: median,
// trimmed mean or centered clipping. `aggregate` serves a server, and `mix` a
// peer, whose own vector is an input.

#include "models/rules/aggregation.hpp"

#include "messages/base/errors.hpp"
#include "models/kernels/trimmed_mean.hpp"
#include "models/rules/averaging.hpp"
#include "models/rules/distance.hpp"

#include <fmt/format.h>

#include <array>
#include <cmath>
#include <numeric>
#include <vector>

namespace caps {

namespace {

/// One iteration of centered clipping. `next` may alias `center`.
void clip_around(const at::Tensor& center, std::span<const at::Tensor> vectors,
                 std::span<const double> weights, double radius,
                 const at::Tensor& next) {
  // Shorten each vector's difference from the center to the radius. This bounds
  // the influence of a Byzantine node, whatever it sends.
  std::vector<at::Tensor> finite;
  std::vector<double> factors;
  for (size_t i = 0; i < vectors.size(); ++i)
    if (auto length = distance(vectors[i], center); std::isfinite(length)) {
      finite.push_back(vectors[i]);
      factors.push_back(weights[i] * (length > radius ? radius / length : 1));
    }
  // v + sum_i f_i (x_i - v) is an average in which v has the remaining weight.
  auto rest = 1 - std::accumulate(factors.begin(), factors.end(), 0.0);
  average(center, rest, finite, factors, next);
}

} // namespace

void aggregation_rule::describe(option_visitor& visitor) {
  visitor.choice("aggregation", name_,
                 {"mean", "median", "trimmed_mean", "centered_clipping"},
                 "rule that combines the vectors of several nodes; median and "
                 "trimmed_mean work on each coordinate, and all rules except "
                 "mean tolerate some faulty or malicious (Byzantine) nodes");
  visitor.integer(
    "trim", trim_, {.min = 1, .max = 1'000'000},
    "number of values that aggregation = \"trimmed_mean\" discards at each end "
    "of every coordinate; a node must aggregate at least 2 trim + 1 vectors");
  visitor.real(
    "clip_radius", clip_radius_, positive(),
    "L2 distance from the center to which aggregation = \"centered_clipping\" "
    "clips each vector; the center is the previous result, or a peer's own "
    "vector when it mixes with neighbors");
  visitor.integer("clip_iterations", clip_iterations_, {.min = 1, .max = 1000},
                  "number of times that aggregation = \"centered_clipping\" "
                  "clips and averages, each time around the last result");
  auto reason = fmt::format("aggregation is \"{}\"", name_);
  if (name_ != "trimmed_mean")
    visitor.mark_ineffective("trim", reason);
  if (!needs_center())
    for (auto key : {"clip_radius", "clip_iterations"})
      visitor.mark_ineffective(key, reason);
  visitor.declare_part(*this);
}

aggregation_rule aggregation_rule::for_buffers() const {
  auto result = *this;
  result.is_for_buffers_ = true;
  // The clipping radius is chosen for the parameters, and does not suit buffers
  // such as BatchNorm statistics.
  if (needs_center())
    result.name_ = "median";
  return result;
}

int64_t aggregation_rule::min_inputs() const noexcept {
  return name_ == "trimmed_mean" ? 2 * trim_ + 1 : name_ == "median" ? 3 : 1;
}

void aggregation_rule::check(int64_t inputs, std::string_view caller) const {
  if (!is_order_statistic() || inputs >= min_inputs())
    return;
  throw input_error(fmt::format(
    "protocol.aggregation: {} needs at least {} vectors, but {} aggregates {}; "
    "{}use more nodes or neighbors, or use centered_clipping",
    name_, min_inputs(), caller, inputs,
    min_inputs() > 3 ? "lower protocol.trim, " : ""));
}

void aggregation_rule::check_weighting_by_count() const {
  if (!is_mean())
    throw input_error(fmt::format(
      "protocol.weighting: \"count\" would let a Byzantine node choose its "
      "own weight in {}; use aggregation = \"mean\" or another weighting",
      name_));
}

void aggregation_rule::aggregate(std::span<const at::Tensor> vectors,
                                 std::span<const double> weights,
                                 const at::Tensor& center,
                                 const at::Tensor& next) const {
  // The median is a trimmed mean that trims as much as possible. That of two
  // vectors would be their mean, so buffers then get the previous result as a
  // third.
  if (is_mean())
    average(vectors[0], weights[0], vectors.subspan(1), weights.subspan(1),
            next);
  else if (is_for_buffers_ && vectors.size() == 2)
    trimmed_mean(std::array{vectors[0], vectors[1], center.clone()}, 1, next);
  else if (is_order_statistic())
    trimmed_mean(vectors, name_ == "median" ? std::ssize(vectors) : trim_,
                 next);
  else
    for (int64_t i = 0; i < clip_iterations_; ++i)
      clip_around(i == 0 ? center : next, vectors, weights, clip_radius_, next);
}

void aggregation_rule::aggregate(std::span<const at::Tensor> vectors,
                                 std::span<const int64_t> weights,
                                 flat_buffer& result) const {
  std::vector<at::Tensor> inputs;
  std::vector<double> shares;
  for (size_t i = 0; i < vectors.size(); ++i)
    if (vectors[i].defined()) {
      inputs.push_back(vectors[i]);
      shares.push_back(static_cast<double>(weights[i]));
    }
  if (inputs.empty())
    return;
  auto total = std::accumulate(shares.begin(), shares.end(), 0.0);
  for (auto& share : shares)
    share /= total;
  result.renew([&](const at::Tensor& next) {
    aggregate(inputs, shares, result.read(), next);
  });
}

void aggregation_rule::mix(const at::Tensor& own,
                           std::span<const at::Tensor> received,
                           std::span<const double> weights,
                           const at::Tensor& next) const {
  auto self_weight = 1 - std::accumulate(weights.begin(), weights.end(), 0.0);
  if (is_mean())
    return average(own, self_weight, received, weights, next);
  std::vector inputs{next.is_alias_of(own) ? own.clone() : own};
  inputs.insert(inputs.end(), received.begin(), received.end());
  std::vector shares{self_weight};
  shares.insert(shares.end(), weights.begin(), weights.end());
  auto rule = *this;
  rule.is_for_buffers_ = false; // `own` is already an input
  rule.aggregate(inputs, shares, own, next);
}

} // namespace caps
