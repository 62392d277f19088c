// Finds corrupt training samples for the diagnosis: samples whose loss,
// gradient or effect on the buffers is extreme. A diverged model would make any
// sample look extreme, so samples are evaluated at "probes": the initial
// weights with random signs.

#include "runtime/recording/replay/interventions/sample_screen.hpp"

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/ops/empty.h>

#include <algorithm>

namespace caps {

namespace {

/// Number of pairs of probes. Each pair has its own random signs.
constexpr uint64_t probe_pairs = 2;
/// Number of samples from which a probe's typical result is estimated.
constexpr size_t typical_samples = 48;

/// An extreme sample exceeds a typical one by one of these factors. A squared
/// error grows with the square of the gradient.
constexpr batch_result extreme_sample_factors{100, 10, 10};

/// An extreme sample must also exceed, by these factors, the largest result
/// below the bound of `extreme_sample_factors`. The tail of clean data may
/// reach that bound, but leaves no such gap.
constexpr batch_result tail_gap_factors{16, 4, 4};

/// A huge input that happens to be classified correctly has almost no gradient.
/// Below this fraction of the typical norm, a probe is inconclusive.
constexpr double saturated_norm = 1e-2;

/// To save time, samples are evaluated in groups of this size. They are
/// examined one by one only if their group exceeds a typical sample by the
/// factor below.
constexpr size_t screened_together = 8;
constexpr double suspect_group_factor = 1.5;

} // namespace

sample_screen::sample_screen(const run_plan& plan, const read_guard& guard)
  : model_(plan, guard) {
  const auto& initial = model_.vectors().weights().read();
  // Take the last weight matrix to be the output layer.
  element_range output{0, 0};
  for (const auto& entry : plan.training.layout().entries())
    if (entry.shape.size() > 1)
      output = {entry.offset, entry.numel};
  for (uint64_t seed = 0; seed < probe_pairs; ++seed) {
    auto signs = at::empty({initial.numel()})
                   .uniform_(-1, 1, at::detail::createCPUGenerator(seed))
                   .sign_();
    auto weights = initial.mul(signs.to(initial.options()));
    add_probe(weights.clone());
    // Add a second probe with the last weight matrix negated, so that a sample
    // that the first probe classifies correctly is wrong at the second.
    weights.narrow(0, output.offset, output.numel).neg_();
    add_probe(std::move(weights));
  }
}

void sample_screen::add_probe(at::Tensor weights) {
  std::vector<batch_result> results;
  for (const auto& batches : model_.first_batches(typical_samples))
    results.push_back(evaluate(weights, batches.front().node,
                               std::span{batches.front().samples}.first(1)));
  // For each quantity, the limit is a multiple of the median, raised if
  // necessary to leave a gap above the largest ordinary result.
  batch_result typical, limit;
  for (auto field :
       {&batch_result::loss, &batch_result::norm, &batch_result::buffers}) {
    std::ranges::sort(results, {}, field);
    typical.*field = results.at((results.size() - 1) / 2).*field;
    auto bound = typical.*field * extreme_sample_factors.*field;
    limit.*field = bound;
    for (const auto& result : results)
      if (result.*field <= bound)
        limit.*field = std::max(bound, result.*field * tail_gap_factors.*field);
  }
  if (std::isfinite(typical.loss + typical.norm + typical.buffers))
    probes_.push_back({std::move(weights), typical, limit});
}

batch_result sample_screen::evaluate(const at::Tensor& weights, node_id node,
                                     std::span<const int64_t> samples) {
  mini_batch batch{.samples = {samples.begin(), samples.end()}, .node = node};
  if (samples.size() == 1) // batch normalization needs two
    batch.samples.push_back(samples.front());
  return model_.evaluate(weights, batch);
}

double sample_screen::excess_of(node_id node, int64_t sample) {
  // A sample is extreme if it exceeds the limit at `probe_pairs` probes or
  // more, and looks ordinary at no more than one.
  size_t high = 0, ordinary = 0;
  double largest = 0;
  for (const auto& [weights, typical, limit] : probes_) {
    auto result = evaluate(weights, node, {&sample, 1});
    auto excess = excess_over(result, limit);
    largest = std::max(largest, excess);
    if (excess > 1)
      ++high;
    else if (result.norm >= saturated_norm * typical.norm && ++ordinary > 1)
      return 0;
  }
  return high >= probe_pairs ? largest : 0;
}

sample_excesses sample_screen::find(node_id node,
                                    std::span<const int64_t> samples) {
  sample_excesses result;
  while (!samples.empty()) {
    auto group = samples.first(std::min(samples.size(), screened_together));
    samples = samples.subspan(group.size());
    auto stands_out = [&](const probe& at) {
      return excess_over(evaluate(at.weights, node, group), at.typical)
             > suspect_group_factor;
    };
    if (std::ranges::any_of(probes_, stands_out))
      for (auto sample : group)
        if (auto excess = excess_of(node, sample); excess > 0)
          result[sample] = excess;
  }
  return result;
}

} // namespace caps
